// SPDX-License-Identifier: BSD-3-Clause
//! A rust-libp2p node with gossipsub in its default configuration, and without identify. It is driven over JSON lines;
//! the commands are in ../../README.md. Usage: rust_peer defaults|scoring

use std::collections::{HashMap, HashSet};
use std::error::Error;
use std::time::Duration;

use libp2p::futures::StreamExt;
use libp2p::gossipsub::{self, IdentTopic, MessageAuthenticity, PeerScoreThresholds, TopicHash, TopicScoreParams};
use libp2p::identity::Keypair;
use libp2p::swarm::SwarmEvent;
use libp2p::{Multiaddr, Swarm, SwarmBuilder, tcp, tls, yamux};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, BufReader};

type Outcome<T> = Result<T, Box<dyn Error>>;

#[derive(Default)]
struct Received {
    count: usize,
    different: HashSet<Vec<u8>>,
}

struct Peer {
    swarm: Swarm<gossipsub::Behaviour>,
    is_scoring: bool,
    lowest_score: Option<f64>,
    received: HashMap<TopicHash, Received>,
}

fn text<'a>(asked: &'a Value, field: &str) -> Outcome<&'a str> {
    Ok(asked[field].as_str().ok_or(format!("{field} must be a string"))?)
}

fn number(asked: &Value, field: &str) -> Outcome<u64> {
    Ok(asked[field].as_u64().ok_or(format!("{field} must be a whole number"))?)
}

impl Peer {
    fn new(is_scoring: bool) -> Outcome<Self> {
        // The key is fixed, so that a restarted peer is the same peer.
        let key = Keypair::ed25519_from_bytes([1; 32])?;
        let mut router = gossipsub::Behaviour::new(MessageAuthenticity::Signed(key.clone()), Default::default())?;
        if is_scoring {
            router.with_peer_score(Default::default(), Default::default())?;
        }
        let swarm = SwarmBuilder::with_existing_identity(key)
            .with_tokio()
            .with_tcp(tcp::Config::default(), tls::Config::new, yamux::Config::default)?
            .with_behaviour(|_| router)?
            .build();
        Ok(Self { swarm, is_scoring, lowest_score: None, received: HashMap::new() })
    }

    fn subscribe(&mut self, topic: &IdentTopic) -> Outcome<()> {
        let router = self.swarm.behaviour_mut();
        if self.is_scoring {
            // With these two weights, every peer of a quiet topic would get a negative score.
            let parameters = TopicScoreParams {
                mesh_message_deliveries_weight: 0.0,
                mesh_failure_penalty_weight: 0.0,
                ..Default::default()
            };
            router.set_topic_params(topic.clone(), parameters)?;
        }
        router.subscribe(topic)?;
        Ok(())
    }

    /// Messages begin with their number, so that all are different.
    async fn publish(&mut self, topic: &IdentTopic, count: u64, size: usize) -> Outcome<()> {
        for i in 0..count {
            let mut data = i.to_be_bytes().to_vec();
            data.resize(size.max(8), 0);
            self.swarm.behaviour_mut().publish(topic.clone(), data)?;
            if i % 50 == 49 {
                tokio::task::yield_now().await;
            }
        }
        Ok(())
    }

    async fn obey(&mut self, line: &str) -> Outcome<Value> {
        let asked: Value = serde_json::from_str(line)?;
        let topic = text(&asked, "topic").map(IdentTopic::new);
        match text(&asked, "cmd")? {
            "dial" => self.swarm.dial(text(&asked, "addr")?.parse::<Multiaddr>()?)?,
            "subscribe" => self.subscribe(&topic?)?,
            "publish" => self.publish(&topic?, number(&asked, "count")?, number(&asked, "size")?.try_into()?).await?,
            "received" => {
                let topic = topic?.hash();
                let mesh = self.swarm.behaviour().mesh_peers(&topic).count();
                let all = self.received.entry(topic).or_default();
                return Ok(json!({"ok": true, "count": all.count, "different": all.different.len(), "mesh": mesh}));
            }
            "score" => {
                let graylist = PeerScoreThresholds::default().graylist_threshold;
                return Ok(json!({"ok": true, "lowest": self.lowest_score, "graylist": graylist}));
            }
            _ => return Err("unknown command".into()),
        }
        Ok(json!({"ok": true}))
    }

    fn handle(&mut self, event: SwarmEvent<gossipsub::Event>) {
        match event {
            SwarmEvent::NewListenAddr { address, .. } => {
                let id = self.swarm.local_peer_id().to_string();
                println!("{}", json!({"event": "ready", "peer": id, "addrs": [format!("{address}/p2p/{id}")]}));
            }
            SwarmEvent::Behaviour(gossipsub::Event::Message { message, .. }) => {
                let all = self.received.entry(message.topic).or_default();
                all.count += 1;
                all.different.insert(message.data);
            }
            SwarmEvent::Behaviour(slow @ gossipsub::Event::SlowPeer { .. }) => eprintln!("{slow:?}"),
            SwarmEvent::OutgoingConnectionError { error, .. } => eprintln!("cannot connect: {error}"),
            _ => {}
        }
    }

    fn note_scores(&mut self) {
        let router = self.swarm.behaviour();
        let scores = self.swarm.connected_peers().filter_map(|each| router.peer_score(each));
        self.lowest_score = scores.chain(self.lowest_score).reduce(f64::min);
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Outcome<()> {
    let mut peer = match std::env::args().nth(1).as_deref() {
        Some("defaults") => Peer::new(false)?,
        Some("scoring") => Peer::new(true)?,
        _ => return Err("usage: rust_peer defaults|scoring".into()),
    };
    peer.swarm.listen_on("/ip4/127.0.0.1/tcp/0".parse()?)?;
    let mut lines = BufReader::new(tokio::io::stdin()).lines();
    let mut samples = tokio::time::interval(Duration::from_millis(20));
    loop {
        tokio::select! {
            event = peer.swarm.select_next_some() => peer.handle(event),
            _ = samples.tick() => peer.note_scores(),
            line = lines.next_line() => {
                let Some(line) = line? else { return Ok(()) };
                let failure = |error: Box<dyn Error>| json!({"ok": false, "error": "Error", "message": error.to_string()});
                println!("{}", peer.obey(&line).await.unwrap_or_else(failure));
            }
        }
    }
}
