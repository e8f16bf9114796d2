// SPDX-License-Identifier: BSD-3-Clause
// Options for createLibp2p that give a node only the transport named by PEER_TRANSPORT.
import { tcp } from '@libp2p/tcp'
import { tls } from '@libp2p/tls'
import { yamux } from '@chainsafe/libp2p-yamux'

const overTcp = (encrypter, muxer) => ({
  addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
  transports: [tcp({ socket: { noDelay: true } })],
  connectionEncrypters: [encrypter],
  streamMuxers: [muxer]
})

/// Packages are loaded on demand: QUIC is native code, which not every system can run.
export async function chosenTransport() {
  const name = process.env.PEER_TRANSPORT || 'tcp'
  if (name === 'tcp') return overTcp(tls(), yamux())
  if (name === 'quic') {
    const { quic } = await import('@chainsafe/libp2p-quic')
    return { addresses: { listen: ['/ip4/127.0.0.1/udp/0/quic-v1'] }, transports: [quic({ ipv6: false })] }
  }
  const { noise } = await import('@chainsafe/libp2p-noise')
  if (name === 'noise') return overTcp(noise(), yamux())
  const { mplex } = await import('@libp2p/mplex')
  // By default, it gives up a connection on which more than 5 streams arrive in a second.
  if (name === 'mplex') return overTcp(noise(), mplex({ disconnectThreshold: 1e6 }))
  throw new Error(`PEER_TRANSPORT must be tcp, noise, mplex or quic, not "${name}"`)
}
