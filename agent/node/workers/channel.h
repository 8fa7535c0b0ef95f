// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/net/rpc/frame.h"
#include "shared/net/rpc/stream.h"

#include <functional>
#include <memory>

namespace qd::workers {

inline constexpr int kFeedVersion = 3;
inline constexpr int kMaxMessageBytes = 4 << 20;
inline constexpr int kMaxRequestsInFlight = 256;

struct Message {
    /// The values are sent; do not change them.
    enum class Type {
        Write = 1,  ///< to the voter. `number`: the request's ID; `payload`: encodeRequest()
        Sync,       ///< to the voter: reply after every change that has been committed
        Reply,      ///< `payload`: encodeOutcome()
        Put,        ///< one key of the next Commit or Snapshot; `payload`: encodeOutcome()
        Remove,     ///< likewise
        Commit,     ///< `number`: the store's index
        Snapshot,   ///< the same, but the keys replace all earlier ones
        Compressed, ///< a Put whose payload has been through qCompress()
        Delta, ///< a Put whose value is a zstd frame, with the key's current value as its prefix
    };
    Type type;
    quint64 number = 0;
    QByteArray payload = {};
};

/// Messages in both directions over the stream of a `worker.feed` call, in order.
class Channel : public QObject {
public:
    struct Callbacks {
        /// An error ends the channel.
        std::function<Result<void>(const Message &)> received;
        /// Runs once, from the event loop, and may destroy the channel.
        std::function<void(const Error &)> ended;
    };
    Channel(std::shared_ptr<rpc::Stream> stream, Callbacks callbacks);

    static QByteArray encode(const Message &message);
    /// Also flushes.
    void send(const Message &message);
    /// The frame leaves with the next flush at the latest. Until then, channels share its memory.
    void queue(const QByteArray &frame);
    void flush();
    /// No message is sent or received after this.
    void end(const Error &reason);
    qsizetype queuedBytes() const { return m_queuedBytes + m_stream->queued(); }

private:
    void read(const QByteArray &bytes);

    std::shared_ptr<rpc::Stream> m_stream;
    Callbacks m_callbacks;
    rpc::FrameReader m_reader{kMaxMessageBytes};
    QByteArrayList m_queued;
    qsizetype m_queuedBytes = 0;
    qsizetype m_unacknowledged = 0;
    bool m_isOver = false;
};

} // namespace qd::workers
