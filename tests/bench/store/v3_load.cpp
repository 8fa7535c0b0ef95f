// SPDX-License-Identifier: GPL-3.0-or-later
// Sends etcd v3 requests over gRPC and prints their rate and latency as JSON.
#include "agent/store/v3/wire.h"
#include "shared/net/grpc/channel.h"

#include <QCoreApplication>
#include <QElapsedTimer>
#include <algorithm>
#include <cstdio>

namespace {

using namespace qd;

constexpr int kClientsPerConnection = 16;

/// Each client has one request in flight. "fill" puts every key once; the others run for a time.
struct Load {
    QString mode;
    qint64 keys = 0;
    qint64 durationMs = 0;
    int running = 0;
    qint64 sent = 0;
    QElapsedTimer clock = {};
    std::vector<qint64> latenciesNs = {};
    QByteArray value = QByteArray(256, 'x');

    void next(grpc::Channel &channel)
    {
        if (mode == u"fill" ? sent >= keys : clock.elapsed() >= durationMs) {
            if (--running == 0)
                report();
            return;
        }
        const bool reads = mode.endsWith(u"range");
        kv::RangeRequest range{"/bench/" + QByteArray::number(sent++ % keys)};
        range.serializable = mode == u"local-range";
        channel.call(
            reads ? kv::path::kRange : kv::path::kPut,
            reads ? kv::encode(range) : kv::encode(kv::PutRequest{range.key, value}), {},
            [this, &channel, reads,
             began = clock.nsecsElapsed()](const Result<QByteArray> &response) {
                if (!response || (reads && !response->contains(value))) {
                    std::fprintf(
                        stderr, "%s\n",
                        response ? "missing key" : qPrintable(response.error().text()));
                    return QCoreApplication::exit(1);
                }
                latenciesNs.push_back(clock.nsecsElapsed() - began);
                next(channel);
            });
    }

    void report()
    {
        const double seconds = double(clock.nsecsElapsed()) / 1e9;
        std::sort(latenciesNs.begin(), latenciesNs.end());
        std::printf(
            "{\"rate\": %.1f, \"p99\": %.3f}\n", double(latenciesNs.size()) / seconds,
            double(latenciesNs.at(latenciesNs.size() * 99 / 100)) / 1e6);
        QCoreApplication::quit();
    }
};

} // namespace

int main(int argc, char **argv)
{
    const QCoreApplication application(argc, argv);
    const QStringList arguments = QCoreApplication::arguments();
    const auto endpoint = endpointFromUrl(arguments.value(1));
    const int clients = arguments.value(3).toInt();
    Load load{
        arguments.value(2), arguments.value(4).toLongLong(), arguments.value(5).toLongLong() * 1000,
        clients};
    if (!endpoint || clients <= 0 || load.keys <= 0 || load.durationMs <= 0) {
        std::fputs(
            "Usage: qd-v3-load URL fill|put|range|local-range CLIENTS KEYS SECONDS\n", stderr);
        return 2;
    }
    std::vector<std::unique_ptr<grpc::Channel>> channels;
    load.clock.start();
    for (int client = 0; client < clients; ++client) {
        if (client % kClientsPerConnection == 0)
            channels.push_back(
                std::make_unique<grpc::Channel>(*endpoint, grpc::Channel::Options()));
        load.next(*channels.back());
    }
    return QCoreApplication::exec();
}
