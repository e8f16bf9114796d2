// SPDX-License-Identifier: BSD-3-Clause
//! A rust-libp2p node with gossipsub in its default configuration. It is driven over JSON lines;
//! the commands are in ../../README.md. Usage: rust_peer [StrictSign|defaults|scoring]

mod exchange;
mod links;
mod transports;

use std::collections::{HashMap, HashSet};
use std::error::Error;
use std::time::Duration;

use libp2p::futures::StreamExt;
use libp2p::gossipsub::{self, IdentTopic, MessageAuthenticity, PeerScoreThresholds, TopicHash, TopicScoreParams};
use libp2p::identity::Keypair;
use libp2p::swarm::{NetworkBehaviour, SwarmEvent, behaviour::toggle::Toggle};
use libp2p::{PeerId, Swarm, identify, ping};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, BufReader};

type Outcome<T> = Result<T, Box<dyn Error>>;

const COMMAND_LIMIT: Duration = Duration::from_secs(60);
const PING_INTERVAL: Duration = Duration::from_millis(200);

#[derive(NetworkBehaviour)]
struct Protocols {
    router: gossipsub::Behaviour,
    identify: Toggle<identify::Behaviour>,
    ping: Toggle<ping::Behaviour>,
    streams: libp2p_stream::Behaviour,
}

#[derive(Default)]
struct Received {
    count: usize,
    different: HashSet<Vec<u8>>,
}

struct Peer {
    swarm: Swarm<Protocols>,
    identified: HashMap<PeerId, identify::Info>,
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
    /// With a mode it has neither identify nor ping: gossipsub must work without them.
    fn new(mode: Option<&str>) -> Outcome<Self> {
        let is_scoring = mode == Some("scoring");
        // The key is fixed, so that a restarted peer is the same peer.
        let key = Keypair::ed25519_from_bytes([1; 32])?;
        let mut router = gossipsub::Behaviour::new(MessageAuthenticity::Signed(key.clone()), Default::default())?;
        if is_scoring {
            router.with_peer_score(Default::default(), Default::default())?;
        }
        let identify = identify::Behaviour::new(identify::Config::new("ipfs/0.1.0".into(), key.public()));
        let ping = ping::Behaviour::new(ping::Config::new().with_interval(PING_INTERVAL));
        let protocols = Protocols {
            router,
            identify: mode.is_none().then_some(identify).into(),
            ping: mode.is_none().then_some(ping).into(),
            streams: libp2p_stream::Behaviour::new(),
        };
        tokio::spawn(exchange::serve(protocols.streams.new_control().accept(exchange::PROTOCOL)?));
        let swarm = transports::listen(key, protocols)?;
        Ok(Self { swarm, identified: HashMap::new(), is_scoring, lowest_score: None, received: HashMap::new() })
    }

    fn subscribe(&mut self, topic: &IdentTopic) -> Outcome<()> {
        let router = &mut self.swarm.behaviour_mut().router;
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
            self.swarm.behaviour_mut().router.publish(topic.clone(), data)?;
            if i % 50 == 49 {
                tokio::task::yield_now().await;
            }
        }
        Ok(())
    }

    async fn obey(&mut self, line: &str) -> Outcome<Value> {
        let asked: Value = serde_json::from_str(line)?;
        let topic = text(&asked, "topic").map(IdentTopic::new);
        let address = text(&asked, "addr");
        match text(&asked, "cmd")? {
            "dial" => return Ok(json!({"ok": true, "peer": self.connect(address?).await?.to_string()})),
            "identity" => return Ok(self.identity(text(&asked, "peer")?.parse()?).await),
            "ping" => return self.pings(address?, number(&asked, "count")?.try_into()?).await,
            "exchange" => return self.exchange(address?, number(&asked, "size")?).await,
            "subscribe" => self.subscribe(&topic?)?,
            "publish" => self.publish(&topic?, number(&asked, "count")?, number(&asked, "size")?.try_into()?).await?,
            "received" => {
                let topic = topic?.hash();
                let mesh = self.swarm.behaviour().router.mesh_peers(&topic).count();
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

    fn handle(&mut self, event: SwarmEvent<ProtocolsEvent>) {
        match event {
            SwarmEvent::NewListenAddr { address, .. } => {
                let id = self.swarm.local_peer_id().to_string();
                println!("{}", json!({"event": "ready", "peer": id, "addrs": [format!("{address}/p2p/{id}")]}));
            }
            SwarmEvent::Behaviour(ProtocolsEvent::Router(gossipsub::Event::Message { message, .. })) => {
                let all = self.received.entry(message.topic).or_default();
                all.count += 1;
                all.different.insert(message.data);
            }
            SwarmEvent::Behaviour(ProtocolsEvent::Router(slow @ gossipsub::Event::SlowPeer { .. })) => {
                eprintln!("{slow:?}")
            }
            SwarmEvent::Behaviour(ProtocolsEvent::Identify(identify::Event::Received { peer_id, info, .. })) => {
                self.identified.insert(peer_id, info);
            }
            _ => {}
        }
    }

    fn note_scores(&mut self) {
        let router = &self.swarm.behaviour().router;
        let scores = self.swarm.connected_peers().filter_map(|each| router.peer_score(each));
        self.lowest_score = scores.chain(self.lowest_score).reduce(f64::min);
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Outcome<()> {
    let mut peer = match std::env::args().nth(1).as_deref() {
        None | Some("StrictSign") => Peer::new(None)?,
        mode @ Some("defaults" | "scoring") => Peer::new(mode)?,
        _ => return Err("usage: rust_peer [StrictSign|defaults|scoring]".into()),
    };
    let mut lines = BufReader::new(tokio::io::stdin()).lines();
    let mut samples = tokio::time::interval(Duration::from_millis(20));
    loop {
        tokio::select! {
            event = peer.swarm.select_next_some() => peer.handle(event),
            _ = samples.tick() => peer.note_scores(),
            line = lines.next_line() => {
                let Some(line) = line? else { return Ok(()) };
                let failure = |error: Box<dyn Error>| json!({"ok": false, "error": "Error", "message": error.to_string()});
                let answer = tokio::time::timeout(COMMAND_LIMIT, peer.obey(&line)).await;
                println!("{}", answer.unwrap_or_else(|late| Err(late.into())).unwrap_or_else(failure));
            }
        }
    }
}
