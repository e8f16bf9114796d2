// SPDX-License-Identifier: BSD-3-Clause

package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"

	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/client"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/relay"
)

// relayRole is "serve", "dial", the address of a relay to listen at, or empty for a node that knows no relays.
var relayRole = os.Getenv("PEER_RELAY")

func listensAtRelay() bool {
	return strings.HasPrefix(relayRole, "/")
}

func relayTransport() libp2p.Option {
	if relayRole == "" {
		return libp2p.DisableRelay()
	}
	return libp2p.EnableRelay()
}

func takeRelayRole(node host.Host) error {
	if relayRole == "serve" {
		_, err := relay.New(node, relay.WithInfiniteLimits())
		return err
	}
	if !listensAtRelay() {
		return nil
	}
	info, err := peer.AddrInfoFromString(relayRole)
	if err == nil {
		_, err = client.Reserve(context.Background(), node, *info)
	}
	return err
}

// benchReserve connects so many nodes to a relay. After a line of input, each of them reserves a place there.
func benchReserve(addr, nodes string) error {
	count, err := strconv.Atoi(nodes)
	if err != nil {
		return err
	}
	all := make([]host.Host, count)
	var id peer.ID
	for i := range all {
		if all[i], err = makeNode(); err != nil {
			return err
		}
		if id, err = connect(context.Background(), all[i], addr); err != nil {
			return err
		}
	}
	fmt.Println("connected")
	fmt.Scanln()
	for _, node := range all {
		if _, err := client.Reserve(context.Background(), node, peer.AddrInfo{ID: id}); err != nil {
			return err
		}
	}
	fmt.Println("reserved")
	_, err = io.Copy(io.Discard, os.Stdin)
	return err
}
