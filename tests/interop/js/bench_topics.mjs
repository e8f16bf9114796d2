// SPDX-License-Identifier: BSD-3-Clause
// A process of `troupe bench gossip` that runs js-libp2p. The commands are in tools/bench/gossip_member.hpp.
// Usage: node bench_topics.mjs StrictSign|StrictNoSign
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { gossipsub } from '@libp2p/gossipsub'
import { identify } from '@libp2p/identify'
import { tcp } from '@libp2p/tcp'
import { tls } from '@libp2p/tls'
import { yamux } from '@chainsafe/libp2p-yamux'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'

const topic = 'bench'
const node = await createLibp2p({
  addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
  transports: [tcp({ socket: { noDelay: true } })],
  connectionEncrypters: [tls()],
  streamMuxers: [yamux()],
  connectionManager: { inboundConnectionThreshold: 1e6 },
  services: {
    identify: identify(),
    pubsub: gossipsub({ globalSignaturePolicy: process.argv[2], allowPublishToZeroTopicPeers: true })
  }
})
const { pubsub } = node.services
const now = () => performance.timeOrigin + performance.now()
let latencies = []
let last = 0
pubsub.subscribe(topic)
pubsub.addEventListener('gossipsub:message', ({ detail: { msg: { data } } }) => {
  last = now()
  latencies.push(last - new DataView(data.buffer, data.byteOffset).getFloat64(0, true))
})

async function publish(seconds, size, rate) {
  const begun = now()
  let count = 0
  for (; now() < begun + 1000 * seconds; ++count) {
    if (rate > 0) await sleep(Math.max(0, begun + 1000 * count / rate - now()))
    const data = new Uint8Array(Math.max(size, 16))
    const view = new DataView(data.buffer)
    view.setFloat64(0, now(), true)
    view.setFloat64(8, count, true)
    await pubsub.publish(topic, data)
    if (count % 50 === 49) await new Promise(resolve => setImmediate(resolve)) // lets the sockets work
  }
  return { count, begun_ms: begun }
}

async function received(wanted) {
  for (let before = -1, since = now(); latencies.length < wanted && now() < since + 5000;) {
    if (latencies.length !== before) { before = latencies.length; since = now() }
    await sleep(1)
  }
  const all = latencies.sort((a, b) => a - b)
  latencies = []
  return { count: all.length, last_ms: last, p50_ms: all[all.length >> 1], p99_ms: all[Math.floor(all.length * 0.99)] }
}

async function peers(wanted) {
  for (let tries = 0; tries < 100 && pubsub.getSubscribers(topic).length < wanted; ++tries) await sleep(100)
  return { peers: pubsub.getSubscribers(topic).length }
}

console.log(String(node.getMultiaddrs()[0]))
for await (const line of createInterface({ input: process.stdin })) {
  const [command, ...given] = line.split(' ')
  if (command === 'dial') await node.dial(multiaddr(given[0]))
  const answer = command === 'peers' ? await peers(Number(given[0]))
    : command === 'publish' ? await publish(...given.map(Number))
      : command === 'received' ? await received(Number(given[0])) : {}
  console.log(JSON.stringify(answer))
}
process.exit(0)
