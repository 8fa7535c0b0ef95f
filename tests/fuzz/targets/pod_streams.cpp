// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/streams/engine/channels.h"
#include "agent/kube/streams/engine/requests.h"
#include "agent/kube/streams/engine/spdy_server.h"
#include "shared/formats/kube/json.h"
#include "shared/net/websocket/handshake.h"
#include "tests/fuzz/target.h"
#include "tests/unit/kube/streams/spdy_client.h"

namespace qd::fuzz {
namespace {

using namespace kube::streams;

/// The events, and the data of each stream, when the input arrives in pieces of `step` bytes.
Result<QMap<quint32, QByteArray>>
transcribe(Multiplexer &&server, const QByteArray &input, qsizetype step)
{
    QMap<quint32, QByteArray> streams;
    for (qsizetype start = 0; start <= input.size(); start += step) {
        const auto events = server.receive(input.mid(start, step));
        if (!events)
            return fail(events.error());
        for (const StreamEvent &event : *events)
            streams[event.stream] +=
                event.data.isEmpty() ? QByteArray::number(int(event.type)) : event.data;
    }
    return streams;
}

Finding readPodStream(const QByteArray &input)
{
    Finding finding;
    const auto compare = [&](const auto &makeServer) {
        const auto whole = transcribe(makeServer(), input, input.size() + 1);
        const auto split = transcribe(makeServer(), input, 7);
        if (whole.has_value() != split.has_value() || (whole && *whole != *split))
            finding.complaint = "the result depends on how the input is split";
        finding.way += whole ? QByteArray::number(whole->size()) : whole.error().message.toUtf8();
    };
    compare([] { return SpdyServer(); });
    compare([] { return SpdyTunnel(); });
    compare([] { return ChannelServer(QList<ChannelServer::Channel>(5), true); });

    static const QJsonObject pod =
        *kube::parseJsonObject(R"({"spec":{"containers":[{"name":"a"}]}})");
    for (const char *kind : {"log", "exec", "portforward"})
        finding.way += parseRequest(pod, kind, input, 1'000'000) ? '1' : '0';
    finding.way += ResizeReader().feed(input) ? '1' : '0';
    finding.way += websocket::parseResponse(input, "key") ? '1' : '0';
    return finding;
}

/// A binary frame with a mask of zeros, so that mutations reach the payload unchanged.
QByteArray clientMessage(const QByteArray &payload)
{
    const QByteArray length = payload.size() < 126
                                  ? QByteArray(1, char(0x80 | payload.size()))
                                  : '\xfe' + spdy::word(quint32(payload.size())).right(2);
    return '\x82' + length + QByteArray(4, '\0') + payload;
}

QByteArrayList podStreamSeeds()
{
    test::SpdyClient client;
    QByteArray frames = client.open(1, {{"streamtype", "error"}, {"port", "80"}}, spdy::kFin);
    frames += client.open(3, {{"streamtype", "data"}, {"requestid", "0"}});
    frames += spdy::dataFrame(3, "GET /", spdy::kFin) +
              spdy::controlFrame(spdy::FrameType::Ping, spdy::word(1)) +
              spdy::controlFrame(spdy::FrameType::RstStream, spdy::word(3) + spdy::word(5));
    // Mutations of compressed headers rarely decompress, so this seed has a stored block.
    const QByteArray stored = spdy::controlFrame(
        spdy::FrameType::SynStream,
        QByteArray::fromHex("00000001 00000000 0000 7801 000e00f1ff"
                            "00000001 0000000161 0000000162 000000ffff"));
    return {
        frames,
        stored,
        clientMessage(frames),
        clientMessage(QByteArray("\0ls\n", 4)) + clientMessage("\4{\"Width\":80,\"Height\":24}") +
            clientMessage(QByteArray("\xff\0", 2)) +
            QByteArray::fromHex("898000000000 888000000000"),
        "command=a&command=%20&stdout=1&tailLines=3&sinceSeconds=5&ports=80,81",
        "HTTP/1.1 101 Switching Protocols\r\nSec-WebSocket-Accept: a\r\n\r\n"};
}

} // namespace

Target podStreamTarget()
{
    return {"pod-stream", podStreamSeeds, readPodStream};
}

} // namespace qd::fuzz
