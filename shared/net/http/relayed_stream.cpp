// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/http/stream.h"

namespace qd::http {
namespace {

class RelayedStream final : public Stream {
public:
    RelayedStream(std::unique_ptr<Stream> inner, QByteArray relay)
        : m_inner(std::move(inner))
        , m_relay(std::move(relay))
    {
    }

    QByteArray address() const override { return m_relay; }
    Peer peer() const override { return {Peer::Kind::Relayed}; }

    bool isEncrypted() const override { return m_inner->isEncrypted(); }
    QByteArray certificateName() const override { return m_inner->certificateName(); }
    QByteArray certificate() const override { return m_inner->certificate(); }
    bool isReady() const override { return m_inner->isReady(); }
    qsizetype read(char *to, qsizetype maxBytes) override { return m_inner->read(to, maxBytes); }
    qsizetype write(QByteArrayView bytes) override { return m_inner->write(bytes); }
    void endWriting() override { m_inner->endWriting(); }
    void want(bool reading, bool writing) override { m_inner->want(reading, writing); }

private:
    std::unique_ptr<Stream> m_inner;
    QByteArray m_relay;
};

} // namespace

std::unique_ptr<Stream> relayedStream(std::unique_ptr<Stream> inner, const QByteArray &relay)
{
    return std::make_unique<RelayedStream>(std::move(inner), relay);
}

} // namespace qd::http
