// SPDX-License-Identifier: BSD-3-Clause

// These are the modes of ../gossip_test.py. go-libp2p has no default parameters for scores, so the numbers here are
// the defaults of js-libp2p.
package main

import (
	"bytes"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p"
	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"
)

const graylistThreshold = -80

// fixedIdentity makes a restarted peer the same peer.
func fixedIdentity(config *libp2p.Config) error {
	key, _, err := crypto.GenerateEd25519Key(bytes.NewReader(bytes.Repeat([]byte{1}, 32)))
	if err != nil {
		return err
	}
	return config.Apply(libp2p.Identity(key))
}

// topicScoring has no weights for mesh deliveries, with which every peer of a quiet topic would get a negative score.
func topicScoring() *pubsub.TopicScoreParams {
	return &pubsub.TopicScoreParams{TopicWeight: 0.5,
		TimeInMeshWeight: 1, TimeInMeshQuantum: time.Millisecond, TimeInMeshCap: 3600,
		FirstMessageDeliveriesWeight: 1, FirstMessageDeliveriesDecay: 0.5, FirstMessageDeliveriesCap: 2000,
		InvalidMessageDeliveriesWeight: -1, InvalidMessageDeliveriesDecay: 0.3}
}

// scores remembers the lowest score that any peer has had.
type scores struct {
	guard  sync.Mutex
	lowest *float64
}

func (all *scores) options(mode string) []pubsub.Option {
	if mode != "scoring" {
		return nil
	}
	parameters := &pubsub.PeerScoreParams{Topics: map[string]*pubsub.TopicScoreParams{}, TopicScoreCap: 10,
		AppSpecificScore: func(peer.ID) float64 { return 0 }, AppSpecificWeight: 10,
		IPColocationFactorWeight: -5, IPColocationFactorThreshold: 10,
		BehaviourPenaltyWeight: -10, BehaviourPenaltyDecay: 0.2,
		DecayInterval: time.Second, DecayToZero: 0.1, RetainScore: time.Hour}
	thresholds := &pubsub.PeerScoreThresholds{GossipThreshold: -10, PublishThreshold: -50,
		GraylistThreshold: graylistThreshold, AcceptPXThreshold: 10, OpportunisticGraftThreshold: 20}
	return []pubsub.Option{pubsub.WithPeerScore(parameters, thresholds),
		pubsub.WithPeerScoreInspect(all.note, 20*time.Millisecond)}
}

func (all *scores) note(now map[peer.ID]float64) {
	all.guard.Lock()
	defer all.guard.Unlock()
	for _, score := range now {
		if all.lowest == nil || score < *all.lowest {
			all.lowest = &score
		}
	}
}

func (all *scores) report() answer {
	all.guard.Lock()
	defer all.guard.Unlock()
	return answer{"ok": true, "lowest": all.lowest, "graylist": graylistThreshold}
}
