// SPDX-License-Identifier: BSD-3-Clause
// A js-libp2p node driven over JSON lines: one command a line on standard input, one answer a line on standard output, in order.
// With the argument StrictSign or StrictNoSign it speaks gossipsub, with or without signatures.
// A second argument, defaults or scoring, is for ../gossip_test.py.
// The first line is {"event":"ready","peer":ID,"addrs":[...]}. Commands are in ../README.md; the Go peer takes the same ones.
import { createHash } from 'node:crypto'
import { createInterface } from 'node:readline'
import { generateKeyPairFromSeed } from '@libp2p/crypto/keys'
import { gossipsub } from '@libp2p/gossipsub'
import { createTopicScoreParams, defaultPeerScoreThresholds } from '@libp2p/gossipsub/score'
import { identify } from '@libp2p/identify'
import { ping } from '@libp2p/ping'
import { lpStream } from '@libp2p/utils'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import { chosenTransport } from './transports.mjs'

const exchangeProtocol = '/troupe-interop/exchange/1'
const tutorialProtocol = '/test/proto/1.0.0'
const block = Uint8Array.from({ length: 65536 }, (_, i) => (i * 31 + 7) & 0xff)

const [policy, mode] = process.argv.slice(2)
const node = await createLibp2p({
  // With a mode the key is fixed, so that a restarted peer is the same peer.
  ...(mode && { privateKey: await generateKeyPairFromSeed('Ed25519', new Uint8Array(32).fill(1)) }),
  ...await chosenTransport(),
  connectionManager: { inboundConnectionThreshold: 1e6 },
  // The monitor's pings time out on a busy machine, and take the one ping stream that js-libp2p allows itself.
  connectionMonitor: { enabled: false },
  services: {
    identify: identify(),
    ping: ping(),
    // On a busy machine it reads answers too late, and would punish the node that sent them in time.
    ...(policy && {
      pubsub: gossipsub({ globalSignaturePolicy: policy, scoreParams: mode ? {} : { behaviourPenaltyWeight: 0 } })
    })
  }
})

const identified = new Map()
node.addEventListener('peer:identify', ({ detail }) => identified.set(String(detail.peerId), detail))

async function send(stream, bytes) {
  if (!stream.send(bytes)) await new Promise(resolve => stream.addEventListener('drain', resolve, { once: true }))
}

/// Sends `size` bytes of the pattern and answers their digest.
async function sendPattern(stream, size) {
  const hash = createHash('sha256')
  for (let left = size; left > 0; left -= block.length) {
    const part = left < block.length ? block.subarray(0, left) : block
    hash.update(part)
    await send(stream, part)
  }
  return hash.digest()
}

/// Takes exact byte counts out of a stream's chunks.
class Reader {
  #chunks
  #rest = new Uint8Array(0)
  constructor(stream) { this.#chunks = stream[Symbol.asyncIterator]() }

  async read(size, take) {
    while (size > 0) {
      if (this.#rest.length === 0) {
        const { value, done } = await this.#chunks.next()
        if (done) throw new Error(`stream ended ${size} bytes early`)
        this.#rest = value.subarray()
      }
      const part = this.#rest.subarray(0, Math.min(size, this.#rest.length))
      this.#rest = this.#rest.subarray(part.length)
      size -= part.length
      take(part)
    }
  }

  async bytes(size) {
    const parts = []
    await this.read(size, part => parts.push(part.slice()))
    return Buffer.concat(parts)
  }

  async digest(size) {
    const hash = createHash('sha256')
    await this.read(size, part => hash.update(part))
    return hash.digest()
  }
}

await node.handle(exchangeProtocol, async (incoming) => {
  const stream = incoming.stream ?? incoming
  const reader = new Reader(stream)
  const size = Number((await reader.bytes(8)).readBigUInt64BE())
  await send(stream, await reader.digest(size))
  await send(stream, await sendPattern(stream, size))
  await stream.close()
}, { maxInboundStreams: 64 })

async function exchange(connection, size, protocol) {
  const stream = await connection.newStream(protocol)
  const header = Buffer.alloc(8)
  header.writeBigUInt64BE(BigInt(size))
  await send(stream, header)
  const reader = new Reader(stream)
  const sent = await sendPattern(stream, size)
  const confirmed = await reader.bytes(32)
  const received = await reader.digest(size)
  const claimed = await reader.bytes(32)
  await stream.close()
  return { sent_equal: sent.equals(confirmed), received_equal: received.equals(claimed) }
}

const tutorialTexts = []

await node.handle(tutorialProtocol, async (stream) => {
  const message = await lpStream(stream).read()
  tutorialTexts.push(new TextDecoder().decode(message.subarray()))
  await stream.close()
})

async function sendTutorial(address, text) {
  const stream = await node.dialProtocol(address, tutorialProtocol)
  await lpStream(stream).write(new TextEncoder().encode(text))
  await stream.close()
}

const isPinging = () => node.getConnections().some(({ streams }) =>
  streams.some(({ protocol, direction }) => protocol === '/ipfs/ping/1.0.0' && direction === 'outbound'))

/// A ping of js-libp2p returns before its stream has closed, and the library refuses a second stream until then.
async function pings(address, count) {
  const times = []
  for (let i = 0; i < count; ++i) {
    for (let waited = 0; waited < 1000 && isPinging(); ++waited) await new Promise(resolve => setTimeout(resolve, 5))
    times.push(await node.services.ping.ping(address))
  }
  return times
}

async function identityOf(peer) {
  for (let i = 0; i < 500 && !identified.has(peer); ++i) await new Promise(resolve => setTimeout(resolve, 10))
  const told = identified.get(peer)
  if (told === undefined) throw new Error('not identified within 5 s')
  return { agent: told.agentVersion, protocols: told.protocols, addrs: told.listenAddrs.map(String),
           observed: String(told.observedAddr), signed: told.signedPeerRecord !== undefined }
}

/// Received messages, by topic: how many, and how many different ones.
const received = new Map()

function subscribe(topic) {
  received.set(topic, { count: 0, different: new Set() })
  if (mode === 'scoring') {
    // With these two weights, every peer of a quiet topic would get a negative score.
    node.services.pubsub.score.params.topics[topic] =
      createTopicScoreParams({ meshMessageDeliveriesWeight: 0, meshFailurePenaltyWeight: 0 })
  }
  node.services.pubsub.subscribe(topic)
}

let lowestScore = null

function noteScores() {
  for (const peer of node.services.pubsub.getPeers()) {
    lowestScore = Math.min(lowestScore ?? Infinity, node.services.pubsub.getScore(String(peer)))
  }
}

if (mode) setInterval(noteScores, 20)

node.services.pubsub?.addEventListener('gossipsub:message', ({ detail: { msg } }) => {
  const all = received.get(msg.topic)
  ++all.count
  all.different.add(Buffer.from(msg.data).toString('latin1'))
})

/// Messages begin with their number, so that all are different.
async function publish(topic, count, size) {
  for (let i = 0; i < count; ++i) {
    const text = Buffer.alloc(Math.max(size, 8))
    text.writeBigUInt64BE(BigInt(i))
    await node.services.pubsub.publish(topic, text)
    if (i % 50 === 49) await new Promise(resolve => setImmediate(resolve))
  }
}

const commands = {
  subscribe: async ({ topic }) => { subscribe(topic); return {} },
  publish: async ({ topic, count, size }) => { await publish(topic, count, size); return {} },
  received: async ({ topic }) => {
    const { count, different } = received.get(topic)
    return { count, different: different.size, mesh: node.services.pubsub.getMeshPeers(topic).length }
  },
  score: async () => ({ lowest: lowestScore, graylist: defaultPeerScoreThresholds.graylistThreshold }),
  dial: async ({ addr }) => {
    const connection = await node.dial(multiaddr(addr))
    return { peer: String(connection.remotePeer), encryption: connection.encryption, muxer: connection.multiplexer }
  },
  hangup: async ({ addr }) => { await node.hangUp(multiaddr(addr)); return {} },
  identity: async ({ peer }) => identityOf(peer),
  ping: async ({ addr, count }) => ({ ms: await pings(multiaddr(addr), count) }),
  exchange: async ({ addr, size, protocol }) =>
    exchange(await node.dial(multiaddr(addr)), size, protocol ?? exchangeProtocol),
  exchange_back: async ({ peer, size, protocol }) => {
    const connection = node.getConnections().find(each => String(each.remotePeer) === peer)
    if (connection === undefined) throw new Error('not connected')
    return exchange(connection, size, protocol ?? exchangeProtocol)
  },
  tutorial_send: async ({ addr, text }) => { await sendTutorial(multiaddr(addr), text); return {} },
  tutorial_received: async () => ({ texts: tutorialTexts }),
  quit: async () => { await node.stop(); return {} }
}

console.log(JSON.stringify({ event: 'ready', peer: String(node.peerId), addrs: node.getMultiaddrs().map(String) }))
for await (const line of createInterface({ input: process.stdin })) {
  const asked = JSON.parse(line)
  try {
    console.log(JSON.stringify({ ok: true, ...await commands[asked.cmd](asked) }))
  } catch (error) {
    console.log(JSON.stringify({ ok: false, error: error.name, message: error.message }))
  }
  if (asked.cmd === 'quit') break
}
process.exit(0)
