//! One interface for the gzip, Brotli and zstd encoders.

use std::io::{self, Write};

use bytes::Bytes;
use flate2::write::GzEncoder;
use mesh::model::ContentEncoding;
use zstd::stream::raw::CParameter;

use super::slots::EncoderSlot;

/// Log2 of the window of Brotli and zstd, whose defaults are megabytes for each response.
const WINDOW_LOG: u32 = 16;
/// Log2 of the entries in each of zstd's two tables.
const ZSTD_TABLE_LOG: u32 = 14;
/// A fast level in all three formats. A gateway compresses the same content again for every request.
const LEVEL: u8 = 3;
/// Bytes that Brotli hands over at a time.
const BROTLI_BUFFER: usize = 4096;

/// Compresses one body. Dropping it discards its output, so only [`Encoder::finish`] yields a complete stream.
pub(super) struct Encoder {
    codec: Codec,
    _slot: EncoderSlot,
}

enum Codec {
    Gzip(Box<GzEncoder<Vec<u8>>>),
    Brotli(Box<brotli::CompressorWriter<Vec<u8>>>),
    Zstd(Box<zstd::Encoder<'static, Vec<u8>>>),
}

impl Encoder {
    /// `slot` is released when the encoder is finished or dropped.
    pub(super) fn new(encoding: ContentEncoding, slot: EncoderSlot) -> io::Result<Self> {
        let output = Vec::new();
        let codec = match encoding {
            ContentEncoding::Gzip => {
                Codec::Gzip(Box::new(GzEncoder::new(output, flate2::Compression::new(LEVEL.into()))))
            }
            ContentEncoding::Brotli => {
                Codec::Brotli(Box::new(brotli::CompressorWriter::new(output, BROTLI_BUFFER, LEVEL.into(), WINDOW_LOG)))
            }
            ContentEncoding::Zstd => {
                let mut encoder = zstd::Encoder::new(output, LEVEL.into())?;
                encoder.set_parameter(CParameter::WindowLog(WINDOW_LOG))?;
                encoder.set_parameter(CParameter::HashLog(ZSTD_TABLE_LOG))?;
                encoder.set_parameter(CParameter::ChainLog(ZSTD_TABLE_LOG))?;
                Codec::Zstd(Box::new(encoder))
            }
        };
        Ok(Self { codec, _slot: slot })
    }

    /// Consumes `input`, and returns the output that is ready, which may be none.
    pub(super) fn write(&mut self, input: &[u8]) -> io::Result<Bytes> {
        self.run(|writer| writer.write_all(input))
    }

    /// Returns the output with which a client can decode all input so far.
    pub(super) fn flush(&mut self) -> io::Result<Bytes> {
        self.run(|writer| writer.flush())
    }

    /// Returns the rest of the output, with the end of the stream.
    pub(super) fn finish(self) -> io::Result<Bytes> {
        let output = match self.codec {
            Codec::Gzip(encoder) => encoder.finish(),
            Codec::Brotli(encoder) => encoder.finish(),
            Codec::Zstd(encoder) => encoder.finish(),
        };
        output.map(Bytes::from)
    }

    fn run(&mut self, step: impl FnOnce(&mut dyn Write) -> io::Result<()>) -> io::Result<Bytes> {
        let output = match &mut self.codec {
            Codec::Gzip(encoder) => step(encoder).map(|()| encoder.get_mut()),
            Codec::Brotli(encoder) => step(encoder).map(|()| encoder.get_mut()),
            Codec::Zstd(encoder) => step(encoder).map(|()| encoder.get_mut()),
        };
        Ok(std::mem::take(output?).into())
    }
}
