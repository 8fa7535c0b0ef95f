// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/kube/transport.h"

#include <QPointer>
#include <QTest>

namespace qd::test {

struct FakeKubeStream : kubeclient::Stream {
    kubeclient::Request request;
    QByteArrayList sent;

    void send(const QByteArray &message) override { sent.append(message); }
    QString parameter(const char *name) const
    {
        for (const auto &[key, value] : request.query) {
            if (key == QLatin1String(name))
                return value;
        }
        return {};
    }
    void respond(const QByteArray &body)
    {
        Q_EMIT received(body);
        Q_EMIT ended({});
    }
};

/// Records requests; the test plays the server.
struct FakeKubeTransport : kubeclient::Transport {
    QList<QPointer<FakeKubeStream>> pending;

    std::unique_ptr<kubeclient::Stream> open(const kubeclient::Request &request) override
    {
        auto stream = std::make_unique<FakeKubeStream>();
        stream->request = request;
        pending.append(stream.get());
        return stream;
    }
    /// Waits for the next request.
    FakeKubeStream *next()
    {
        if (!QTest::qWaitFor([this] { return !pending.isEmpty(); }, 60'000))
            qFatal("No request was sent");
        return pending.takeFirst();
    }
};

} // namespace qd::test
