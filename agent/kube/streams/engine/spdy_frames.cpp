// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/streams/engine/spdy_frames.h"

#include <QtEndian>
#include <zlib.h>

namespace qd::kube::streams::spdy {
namespace {

/// The replies carry no headers, so the compressor gets the smallest useful state.
constexpr int kWindowBits = 11;
constexpr int kMemoryLevel = 1;

QByteArray lengthPrefixed(const QByteArray &text)
{
    return word(quint32(text.size())) + text;
}

QByteArray makeDictionary()
{
    const QByteArray words =
        "options|head|post|put|delete|trace|accept|accept-charset|accept-encoding|accept-langua"
        "ge|accept-ranges|age|allow|authorization|cache-control|connection|content-base|content"
        "-encoding|content-language|content-length|content-location|content-md5|content-range|c"
        "ontent-type|date|etag|expect|expires|from|host|if-match|if-modified-since|if-none-matc"
        "h|if-range|if-unmodified-since|last-modified|location|max-forwards|pragma|proxy-authen"
        "ticate|proxy-authorization|range|referer|retry-after|server|te|trailer|transfer-encodi"
        "ng|upgrade|user-agent|vary|via|warning|www-authenticate|method|get|status|200 "
        "OK|version|HTTP/1.1|url|public|set-cookie|keep-alive|origin";
    QByteArray bytes;
    for (const QByteArray &each : words.split('|'))
        bytes += lengthPrefixed(each);
    return bytes +
           "10010120120220520630030230330430530630740240540640740840941041141241341441541641750250"
           "4505203 Non-Authoritative Information204 No Content301 Moved Permanently400 Bad Reques"
           "t401 Unauthorized403 Forbidden404 Not Found500 Internal Server Error501 Not Implemente"
           "d503 Service UnavailableJan Feb Mar Apr May Jun Jul Aug Sept Oct Nov Dec 00:00:00 Mon,"
           " Tue, Wed, Thu, Fri, Sat, Sun, GMTchunked,text/html,image/png,image/jpg,image/gif,appl"
           "ication/xml,application/xhtml+xml,text/plain,text/javascript,publicprivatemax-age=gzip"
           ",deflate,sdchcharset=utf-8charset=iso-8859-1,utf-,*,enq=0.";
}

const Bytef *zlibBytes(QByteArrayView bytes)
{
    return reinterpret_cast<const Bytef *>(bytes.data());
}

void setBuffers(z_stream &stream, QByteArrayView input, QByteArray &output)
{
    stream.next_in = const_cast<Bytef *>(zlibBytes(input));
    stream.avail_in = uInt(input.size());
    stream.next_out = reinterpret_cast<Bytef *>(output.data());
    stream.avail_out = uInt(output.size());
}

Result<Headers> parseHeaderBlock(QByteArrayView block)
{
    const auto malformed = fail(code::badInput, QStringLiteral("Malformed SPDY header block"));
    if (block.size() < 4)
        return malformed;
    QByteArrayList strings;
    for (QByteArrayView rest = block.sliced(4); !rest.isEmpty();) {
        if (rest.size() < 4 || wordAt(rest, 0) > rest.size() - 4)
            return malformed;
        strings.append(rest.sliced(4, wordAt(rest, 0)).toByteArray());
        rest = rest.sliced(4 + strings.last().size());
    }
    if (strings.size() != 2 * qsizetype(wordAt(block, 0)))
        return malformed;
    Headers headers;
    for (qsizetype i = 0; i < strings.size(); i += 2)
        headers.insert(strings[i].toLower(), strings[i + 1]);
    return headers;
}

} // namespace

const QByteArray &dictionary()
{
    static const QByteArray bytes = makeDictionary();
    return bytes;
}

QByteArray word(quint32 value)
{
    QByteArray bytes(4, Qt::Uninitialized);
    qToBigEndian(value, bytes.data());
    return bytes;
}

quint32 wordAt(QByteArrayView bytes, qsizetype offset)
{
    return qFromBigEndian<quint32>(bytes.sliced(offset, 4).data());
}

QByteArray controlFrame(FrameType type, const QByteArray &payload, quint8 flags)
{
    return dataFrame(kControlBit | kVersion << 16 | quint32(type), payload, flags);
}

QByteArray dataFrame(quint32 stream, QByteArrayView payload, quint8 flags)
{
    QByteArray frame = word(stream) + word(quint32(flags) << 24 | quint32(payload.size()));
    frame.append(payload);
    return frame;
}

HeaderCodec::HeaderCodec()
    : m_deflate(std::make_unique<z_stream>())
    , m_inflate(std::make_unique<z_stream>())
{
    const int started = deflateInit2(
        m_deflate.get(), Z_BEST_SPEED, Z_DEFLATED, kWindowBits, kMemoryLevel, Z_DEFAULT_STRATEGY);
    if (started != Z_OK || inflateInit(m_inflate.get()) != Z_OK)
        qBadAlloc();
    deflateSetDictionary(m_deflate.get(), zlibBytes(dictionary()), uInt(dictionary().size()));
}

HeaderCodec::~HeaderCodec()
{
    deflateEnd(m_deflate.get());
    inflateEnd(m_inflate.get());
}

QByteArray HeaderCodec::encode(const Headers &headers)
{
    QByteArray block = word(quint32(headers.size()));
    for (auto header = headers.begin(); header != headers.end(); ++header)
        block += lengthPrefixed(header.key()) + lengthPrefixed(header.value());
    QByteArray output(2 * block.size() + 64, Qt::Uninitialized);
    setBuffers(*m_deflate, block, output);
    deflate(m_deflate.get(), Z_SYNC_FLUSH);
    output.chop(m_deflate->avail_out);
    return output;
}

Result<Headers> HeaderCodec::decode(QByteArrayView compressed)
{
    QByteArray block(kMaxHeaderBytes + 1, Qt::Uninitialized);
    z_stream *const stream = m_inflate.get();
    setBuffers(*stream, compressed, block);
    int status = inflate(stream, Z_SYNC_FLUSH);
    if (status == Z_NEED_DICT &&
        inflateSetDictionary(stream, zlibBytes(dictionary()), uInt(dictionary().size())) == Z_OK)
        status = inflate(stream, Z_SYNC_FLUSH);
    if (status != Z_OK)
        return fail(code::badInput, QStringLiteral("Cannot decompress a SPDY header block"));
    if (stream->avail_out == 0)
        return fail(code::limit, QStringLiteral("SPDY header block too large"));
    block.chop(stream->avail_out);
    return parseHeaderBlock(block);
}

} // namespace qd::kube::streams::spdy
