// SPDX-License-Identifier: BSD-3-Clause
//! The commands that wait for another peer. The swarm keeps running meanwhile.

use libp2p::futures::StreamExt;
use libp2p::multiaddr::Protocol;
use libp2p::swarm::SwarmEvent;
use libp2p::{Multiaddr, PeerId};
use serde_json::{Value, json};

use crate::{Outcome, Peer, ProtocolsEvent, exchange};

impl Peer {
    pub async fn connect(&mut self, address: &str) -> Outcome<PeerId> {
        let address: Multiaddr = address.parse()?;
        let Some(Protocol::P2p(peer)) = address.iter().last() else { return Err("addr must end in /p2p/ID".into()) };
        if !self.swarm.is_connected(&peer) {
            self.swarm.dial(address)?;
        }
        while !self.swarm.is_connected(&peer) {
            match self.swarm.select_next_some().await {
                SwarmEvent::OutgoingConnectionError { error, .. } => return Err(error.into()),
                event => self.handle(event),
            }
        }
        Ok(peer)
    }

    pub async fn identity(&mut self, peer: PeerId) -> Value {
        while !self.identified.contains_key(&peer) {
            let event = self.swarm.select_next_some().await;
            self.handle(event);
        }
        let told = &self.identified[&peer];
        json!({
            "ok": true,
            "agent": told.agent_version,
            "protocols": Vec::from_iter(told.protocols.iter().map(ToString::to_string)),
            "addrs": Vec::from_iter(told.listen_addrs.iter().map(ToString::to_string)),
            "observed": told.observed_addr.to_string(),
            "signed": told.signed_peer_record.is_some(),
        })
    }

    /// rust-libp2p pings by itself, so this only collects the next results.
    pub async fn pings(&mut self, address: &str, count: usize) -> Outcome<Value> {
        let peer = self.connect(address).await?;
        let mut times = Vec::new();
        while times.len() < count {
            match self.swarm.select_next_some().await {
                SwarmEvent::Behaviour(ProtocolsEvent::Ping(ping)) if ping.peer == peer => {
                    times.push(ping.result?.as_secs_f64() * 1000.0);
                }
                event => self.handle(event),
            }
        }
        Ok(json!({"ok": true, "ms": times}))
    }

    pub async fn exchange(&mut self, address: &str, size: u64) -> Outcome<Value> {
        let peer = self.connect(address).await?;
        let mut control = self.swarm.behaviour().streams.new_control();
        let mut work = std::pin::pin!(async {
            let stream = control.open_stream(peer, exchange::PROTOCOL).await?;
            Ok(exchange::open(stream, size).await?)
        });
        loop {
            tokio::select! {
                outcome = &mut work => return outcome,
                event = self.swarm.select_next_some() => self.handle(event),
            }
        }
    }
}
