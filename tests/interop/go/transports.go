// SPDX-License-Identifier: BSD-3-Clause

package main

import (
	"cmp"
	"fmt"
	"os"

	"github.com/libp2p/go-libp2p"
	mplex "github.com/libp2p/go-libp2p-mplex"
	"github.com/libp2p/go-libp2p/p2p/muxer/yamux"
	"github.com/libp2p/go-libp2p/p2p/security/noise"
	tls "github.com/libp2p/go-libp2p/p2p/security/tls"
	quic "github.com/libp2p/go-libp2p/p2p/transport/quic"
	"github.com/libp2p/go-libp2p/p2p/transport/tcp"
)

// chosenTransport is a libp2p.Option: the node has only the transport PEER_TRANSPORT, and listens on PEER_HOST.
func chosenTransport(config *libp2p.Config) error {
	host := "/ip4/" + cmp.Or(os.Getenv("PEER_HOST"), "127.0.0.1")
	overTCP := libp2p.ChainOptions(libp2p.Transport(tcp.NewTCPTransport), libp2p.ListenAddrStrings(host+"/tcp/0"))
	withNoise := libp2p.Security(noise.ID, noise.New)
	withYamux := libp2p.Muxer(yamux.ID, yamux.DefaultTransport)
	switch name := os.Getenv("PEER_TRANSPORT"); name {
	case "", "tcp":
		return config.Apply(overTCP, libp2p.Security(tls.ID, tls.New), withYamux)
	case "noise":
		return config.Apply(overTCP, withNoise, withYamux)
	case "mplex":
		return config.Apply(overTCP, withNoise, libp2p.Muxer(mplex.ID, mplex.DefaultTransport))
	case "quic":
		return config.Apply(libp2p.Transport(quic.NewTransport), libp2p.ListenAddrStrings(host+"/udp/0/quic-v1"))
	default:
		return fmt.Errorf("PEER_TRANSPORT must be tcp, noise, mplex or quic, not %q", name)
	}
}
