// SPDX-License-Identifier: BSD-3-Clause
// Joins the topic "chat" of a troupe node: sends each line that you type, and prints those of others (docs/guides/messages.md).
// Usage: node chat.mjs MULTIADDR
import { createInterface } from 'node:readline'
import { gossipsub } from '@libp2p/gossipsub'
import { identify } from '@libp2p/identify'
import { tcp } from '@libp2p/tcp'
import { tls } from '@libp2p/tls'
import { yamux } from '@chainsafe/libp2p-yamux'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'

const fail = text => {
  console.error(text)
  process.exit(1)
}
if (!process.argv[2]?.includes('/p2p/')) fail('usage: node chat.mjs ADDRESS, such as /ip4/127.0.0.1/tcp/41644/p2p/12D3KooW..')

const node = await createLibp2p({
  transports: [tcp()],
  connectionEncrypters: [tls()],
  streamMuxers: [yamux()],
  services: { identify: identify(), pubsub: gossipsub() }
})
const { pubsub } = node.services
pubsub.subscribe('chat')
pubsub.addEventListener('gossipsub:message', ({ detail: { msg } }) => {
  if (msg.topic === 'chat') console.log(`${msg.from}: ${JSON.stringify(new TextDecoder().decode(msg.data))}`)
})
await node.dial(multiaddr(process.argv[2])).catch(error => fail(`cannot connect: ${error.message}`))
console.log(`joined as ${node.peerId}`)
for await (const line of createInterface({ input: process.stdin })) {
  await pubsub.publish('chat', new TextEncoder().encode(line)).catch(error => console.log(`not sent: ${error.message}`))
}
await node.stop()
