// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/docker/owners.h"
#include "agent/containers/docker/wire.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {
namespace {

/// Standard output and error, or nothing for an invalid stream.
std::optional<QByteArrayList> decodeDockerFrames(const QByteArray &input, qsizetype pieceSize)
{
    docker::FrameDecoder decoder;
    QByteArrayList streams(2);
    for (qsizetype at = 0; at < input.size(); at += pieceSize) {
        const auto chunks = decoder.feed(input.mid(at, pieceSize));
        if (!chunks)
            return std::nullopt;
        for (const auto &chunk : *chunks)
            streams[chunk.isStandardError] += chunk.bytes;
    }
    return streams;
}

Finding decodeDockerApi(const QByteArray &input)
{
    const auto frames = decodeDockerFrames(input, input.size());
    if (frames != decodeDockerFrames(input, 3))
        return {"the output depends on how the stream is split", {}};
    const auto command = docker::parseClientCommand(QString::fromUtf8(input).split(u' '));
    QByteArray way = QByteArray::number(frames.has_value()) +
                     QByteArray::number(command.has_value()) +
                     QByteArray::number(docker::serviceFromCgroups(input).isEmpty());
    const auto lines = docker::LineDecoder().feed(input);
    if (!lines)
        return {{}, way + lines.error().code.toUtf8()};
    docker::PullProgress progress;
    for (const QJsonObject &line : *lines) {
        const auto total = progress.add(line);
        const auto counters = docker::countersFromStats(line, 1 << 30);
        if (total.doneBytes > total.totalBytes || counters.memoryBytes < 0 ||
            counters.sentBytes < 0)
            return {"a figure is out of range", {}};
        way += QByteArray::number(docker::containerFromInspect(line).ports.size()) +
               QByteArray::number(docker::imagesFromList({line}).size()) +
               QByteArray::number(docker::registryAuth(line, "busybox").isEmpty());
    }
    return {{}, way.left(30)};
}

QByteArrayList dockerApiSeeds()
{
    return {
        QByteArray::fromHex("0100000000000003 6f7574 0200000000000001 65"),
        "docker -H x run --rm -itp 80 --name=web busybox sh",
        "0::/system.slice/web@1.service\n",
        QByteArray(R"({"status":"Downloading","id":"a","progressDetail":{"current":5,"total":10}})"
                   "\n"),
        QByteArray(
            R"({"Id":"a","RepoTags":["b:1"],"Created":1700000000,"NetworkSettings":{"Ports":)"
            R"({"80/tcp":[{"HostIp":"::","HostPort":"80"}]}},)"
            R"("auths":{"docker.io":{"auth":"YTpi"}}})"
            "\n"),
        QByteArray(R"({"memory_stats":{"usage":9,"stats":{"inactive_file":3}},)"
                   R"("networks":{"a":{"tx_bytes":1e18}}})"
                   "\n")};
}

} // namespace

Target dockerApiTarget()
{
    return {"docker-api", dockerApiSeeds, decodeDockerApi};
}

} // namespace qd::fuzz
