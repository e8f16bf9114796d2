// SPDX-License-Identifier: BSD-3-Clause
//! Both sides of the bulk exchange, which ../../README.md describes.

use std::io;

use libp2p::futures::{AsyncReadExt, AsyncWriteExt, StreamExt};
use libp2p::{Stream, StreamProtocol};
use libp2p_stream::IncomingStreams;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

pub const PROTOCOL: StreamProtocol = StreamProtocol::new("/troupe-interop/exchange/1");
const BLOCK: usize = 65536;

fn block_sizes(size: u64) -> impl Iterator<Item = usize> {
    (0..size).step_by(BLOCK).map(move |done| (size - done).min(BLOCK as u64) as usize)
}

async fn send_pattern(stream: &mut Stream, size: u64) -> io::Result<[u8; 32]> {
    let block: Vec<u8> = (0..BLOCK).map(|i| (i * 31 + 7) as u8).collect();
    let mut hash = Sha256::new();
    for part in block_sizes(size) {
        hash.update(&block[..part]);
        stream.write_all(&block[..part]).await?;
    }
    stream.flush().await?;
    Ok(hash.finalize().into())
}

async fn receive_digest(stream: &mut Stream, size: u64) -> io::Result<[u8; 32]> {
    let mut block = vec![0; BLOCK];
    let mut hash = Sha256::new();
    for part in block_sizes(size) {
        stream.read_exact(&mut block[..part]).await?;
        hash.update(&block[..part]);
    }
    Ok(hash.finalize().into())
}

async fn read<const SIZE: usize>(stream: &mut Stream) -> io::Result<[u8; SIZE]> {
    let mut bytes = [0; SIZE];
    stream.read_exact(&mut bytes).await?;
    Ok(bytes)
}

async fn answer(mut stream: Stream) -> io::Result<()> {
    let size = u64::from_be_bytes(read(&mut stream).await?);
    let received = receive_digest(&mut stream, size).await?;
    stream.write_all(&received).await?;
    let sent = send_pattern(&mut stream, size).await?;
    stream.write_all(&sent).await?;
    stream.close().await
}

pub async fn serve(mut incoming: IncomingStreams) {
    while let Some((_, stream)) = incoming.next().await {
        tokio::spawn(async { answer(stream).await.inspect_err(|error| eprintln!("an exchange failed: {error}")) });
    }
}

pub async fn open(mut stream: Stream, size: u64) -> io::Result<Value> {
    stream.write_all(&size.to_be_bytes()).await?;
    let sent_equal = send_pattern(&mut stream, size).await? == read::<32>(&mut stream).await?;
    let received_equal = receive_digest(&mut stream, size).await? == read::<32>(&mut stream).await?;
    stream.close().await?;
    Ok(json!({"ok": true, "sent_equal": sent_equal, "received_equal": received_equal}))
}
