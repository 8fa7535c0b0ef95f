// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/client.h"
#include "shared/net/rpc/connection.h"

namespace qd::session {

class RemoteStream final : public ByteStream {
    Q_OBJECT
public:
    /// Null: there is no connection; the stream ends at once with an error.
    explicit RemoteStream(std::shared_ptr<rpc::Stream> stream);
    void write(const QByteArray &bytes) override;
    void close() override;
    void setPaced() override;
    void consumed(qsizetype bytes) override;
    qsizetype queued() const override;
    /// The agent discards bytes that arrive before it has accepted the call, so write() holds them
    /// back until this is called.
    void accept();

private:
    std::shared_ptr<rpc::Stream> m_stream;
    QByteArray m_early; ///< written before accept()
    bool m_isAccepted = false;
};

} // namespace qd::session
