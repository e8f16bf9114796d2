// SPDX-License-Identifier: BSD-3-Clause

package main

import (
	"context"
	"encoding/binary"
	"io"
	"sync"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
)

// tutorialProtocol: the opener sends one text with its length in front, as a varint, and closes its side.
const tutorialProtocol = "/test/proto/1.0.0"

// tutorial keeps the texts that have arrived.
type tutorial struct {
	guard sync.Mutex
	texts []string
}

func (all *tutorial) serve(stream network.Stream) {
	message, err := io.ReadAll(stream)
	size, prefix := binary.Uvarint(message)
	if err != nil || prefix <= 0 || size != uint64(len(message)-prefix) {
		stream.Reset()
		return
	}
	stream.Close()
	all.guard.Lock()
	defer all.guard.Unlock()
	all.texts = append(all.texts, string(message[prefix:]))
}

func (all *tutorial) report() answer {
	all.guard.Lock()
	defer all.guard.Unlock()
	return answer{"ok": true, "texts": append([]string{}, all.texts...)}
}

func sendTutorial(ctx context.Context, node host.Host, asked command) answer {
	id, err := connect(ctx, node, asked.Addr)
	if err != nil {
		return fail(err)
	}
	stream, err := node.NewStream(ctx, id, tutorialProtocol)
	if err != nil {
		return fail(err)
	}
	defer stream.Close()
	if _, err := stream.Write(append(binary.AppendUvarint(nil, uint64(len(asked.Text))), asked.Text...)); err != nil {
		return fail(err)
	}
	return answer{"ok": true}
}
