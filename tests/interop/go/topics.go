// SPDX-License-Identifier: BSD-3-Clause

package main

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"sync"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	pubsubpb "github.com/libp2p/go-libp2p-pubsub/pb"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/peer"
)

// queued is enough for all messages of a test or benchmark: by default, a full queue drops them.
const queued = 200_000

// topics are the gossipsub topics of a peer, and what they have received.
type topics struct {
	self   peer.ID
	router *pubsub.PubSub
	guard  sync.Mutex
	joined map[string]*joined

	isScoring bool
}

type joined struct {
	topic     *pubsub.Topic
	count     int
	different map[string]bool
}

// makeTopics starts gossipsub with the policy StrictSign or StrictNoSign.
func makeTopics(node host.Host, policy string, more ...pubsub.Option) (*topics, error) {
	options := []pubsub.Option{pubsub.WithPeerOutboundQueueSize(queued), pubsub.WithValidateQueueSize(queued)}
	if policy == "StrictNoSign" {
		options = append(options, pubsub.WithMessageSignaturePolicy(pubsub.StrictNoSign), pubsub.WithNoAuthor(),
			pubsub.WithMessageIdFn(func(message *pubsubpb.Message) string {
				hash := sha256.Sum256(message.Data)
				return string(hash[:])
			}))
	}
	router, err := pubsub.NewGossipSub(context.Background(), node, append(options, more...)...)
	return &topics{self: node.ID(), router: router, joined: map[string]*joined{}}, err
}

func (all *topics) subscribe(name string, handle func([]byte)) error {
	topic, err := all.router.Join(name)
	if err != nil {
		return err
	}
	if all.isScoring {
		if err := topic.SetScoreParams(topicScoring()); err != nil {
			return err
		}
	}
	subscription, err := topic.Subscribe(pubsub.WithBufferSize(queued))
	if err != nil {
		return err
	}
	all.guard.Lock()
	defer all.guard.Unlock()
	all.joined[name] = &joined{topic: topic, different: map[string]bool{}}
	go func() {
		for {
			message, err := subscription.Next(context.Background())
			if err != nil {
				return
			}
			if message.ReceivedFrom == all.self {
				continue
			}
			handle(message.Data)
		}
	}()
	return nil
}

func (all *topics) count(name string) func([]byte) {
	return func(data []byte) {
		all.guard.Lock()
		defer all.guard.Unlock()
		to := all.joined[name]
		to.count++
		to.different[string(data)] = true
	}
}

// publish sends messages that begin with their number, so that all are different.
func (all *topics) publish(ctx context.Context, name string, count, size int) error {
	all.guard.Lock()
	to := all.joined[name]
	all.guard.Unlock()
	for i := 0; i < count; i++ {
		text := make([]byte, max(size, 8))
		binary.BigEndian.PutUint64(text, uint64(i))
		if err := to.topic.Publish(ctx, text); err != nil {
			return err
		}
	}
	return nil
}

func (all *topics) obey(ctx context.Context, asked command) answer {
	if all == nil {
		return fail(errors.New("started without StrictSign or StrictNoSign"))
	}
	switch asked.Cmd {
	case "subscribe":
		if err := all.subscribe(asked.Topic, all.count(asked.Topic)); err != nil {
			return fail(err)
		}
	case "publish":
		if err := all.publish(ctx, asked.Topic, asked.Count, int(asked.Size)); err != nil {
			return fail(err)
		}
	case "received":
		all.guard.Lock()
		defer all.guard.Unlock()
		of := all.joined[asked.Topic]
		return answer{"ok": true, "count": of.count, "different": len(of.different), "mesh": len(of.topic.ListPeers())}
	}
	return answer{"ok": true}
}
