// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/client.h"

#include <QPromise>
#include <QTimer>

/// Responses for a Client that does not send a request.
namespace qd::session {

inline QFuture<Result<QCborMap>> finishedCall(Result<QCborMap> result)
{
    QPromise<Result<QCborMap>> promise;
    promise.start();
    promise.addResult(std::move(result));
    promise.finish();
    return promise.future();
}

/// A stream that ends with the error as soon as the event loop runs.
inline std::unique_ptr<ByteStream> refusedStream(const Error &error)
{
    struct Refused final : ByteStream {
        void write(const QByteArray &) override {}
        void close() override {}
    };
    auto stream = std::make_unique<Refused>();
    QTimer::singleShot(0, stream.get(), [raw = stream.get(), error] { Q_EMIT raw->ended(error); });
    return stream;
}

} // namespace qd::session
