// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/gateway.h"

#include "agent/cluster/control/interfaces.h"
#include "agent/kube/server/engine/gateway_policy.h"
#include "shared/base/invalid.h"
#include "shared/formats/codec/error_codec.h"
#include "shared/formats/kube/status.h"
#include "shared/net/rpc/dial.h"

#include <QCborArray>
#include <QSslSocket>

namespace qd::kube::server {
namespace {

bool sendFrame(const Call &call, const char *kind, const QCborValue &content)
{
    return call.answer.part(QCborMap{{kind, content}}.toCborValue().toCbor().toBase64() + '\n');
}

void finish(const Call &call, const Error &error)
{
    if (!error.code.isEmpty())
        sendFrame(call, "error", codec::errorToCbor(error));
    call.answer.end();
}

/// Sends the visible part of a method's or a collection's output. The HTTP response owns it.
class Relay final : public QObject {
public:
    Relay(const Cache &cache, CallPtr call, const GatewayRule &rule)
        : m_cache(cache)
        , m_call(std::move(call))
        , m_rule(rule)
    {
    }

    void follow(const Result<rpc::CollectionPtr> &rows)
    {
        if (!rows)
            return finish(*m_call, rows.error());
        m_rows = *rows;
        connect(m_rows.get(), &rpc::LiveCollection::advanced, this, &Relay::sendRows);
        sendRows();
    }

    /// Through the node's own control port, which validates, routes and audits as for any caller.
    void invoke(const rpc::Target &self, const QCborMap &params)
    {
        rpc::dial(self, this, [this, params](const Result<rpc::Dialled> &dialled) {
            if (!dialled)
                return finish(*m_call, dialled.error());
            const auto done = [relay = QPointer(this)](const Result<QCborMap> &reply) {
                if (relay && relay->m_call->answer.isOpen())
                    relay->takeReply(reply);
            };
            // NOLINTNEXTLINE(clang-analyzer-core.CallAndMessage): QPointer tests `this` for null
            const QCborMap caller{{"role", "operator"}, {"caller", m_call->user.name}};
            m_connection = dialled->connection;
            m_connection->call(m_rule.name, params, 0, done, {{"as", caller}});
        });
    }

    void takeReply(const Result<QCborMap> &reply)
    {
        if (reply)
            sendFrame(*m_call, "result", visible(*reply));
        finish(*m_call, reply ? Error() : reply.error());
    }

private:
    /// The rights are read each time, so an open response follows a revocation.
    QCborMap visible(const QCborMap &reply) const
    {
        const QStringList own = gatewayNamespaces(m_cache.state(), m_call->user, GatewayRule::Read);
        return own.isEmpty() ? QCborMap() : m_rule.visiblePart(reply, own);
    }

    void sendRows()
    {
        if (m_isBlocked)
            return;
        QCborArray items;
        for (const QByteArray &row : m_rows->rows())
            items.append(QCborValue::fromCbor(row));
        const QCborMap rows = visible({{"items", items}});
        if (std::exchange(m_sent, rows) == rows || sendFrame(*m_call, "result", rows))
            return;
        m_isBlocked = true;
        m_call->answer.whenRoom([self = QPointer(this)] {
            if (self && std::exchange(self->m_isBlocked, false))
                self->sendRows();
        });
    }

    const Cache &m_cache;
    CallPtr m_call;
    GatewayRule m_rule;
    rpc::CollectionPtr m_rows;
    std::shared_ptr<rpc::Connection> m_connection;
    QCborMap m_sent;
    bool m_isBlocked = false;
};

rpc::Target ownControlPort(const Gateway &gateway)
{
    const security::Credentials own = gateway.credentials();
    rpc::Target target{.tls = security::clientTls(own, security::alpnControl), .client = "gateway"};
    for (const control::Member &member : gateway.membership.members()) {
        if (member.nodeId == gateway.machineId) {
            target.address = member.address;
            target.port = member.controlPort;
        }
    }
    target.verify = [own](const QSslSocket &socket) {
        return require(
            socket.peerCertificate() == own.certificate, "The control port is not this agent's");
    };
    return target;
}

QCborMap describeSession(const Gateway &gateway, const User &user)
{
    QCborArray hosts;
    for (const control::Member &member : gateway.membership.members()) {
        if (!member.worker)
            hosts.append(member.address);
    }
    const QStringList own = gatewayNamespaces(gateway.cache.state(), user, GatewayRule::Read);
    return {{"namespaces", QCborArray::fromStringList(own)}, {"hosts", hosts}};
}

} // namespace

Task<> Gateway::serve(CallPtr call, QString name) const
{
    if (call->method != http::Method::Post)
        co_return fail(methodNotAllowedError());
    QD_CO_TRY_ASSIGN(request, parseJsonObject(call->body));
    QD_CO_TRY(co_await syncCache(cache));
    const auto rule = admitToGateway(cache.state(), call->user, name, *request);
    call->answer.begin(200, "Content-Type: text/plain\r\n");
    if (!rule) {
        finish(*call, rule.error());
        co_return {};
    }
    const QPointer<Relay> relay(new Relay(cache, call, *rule));
    call->answer.hold(std::shared_ptr<Relay>(relay.data(), std::mem_fn(&QObject::deleteLater)));
    if (name == u"session") {
        relay->takeReply(describeSession(*this, call->user));
    } else if (rule->use == GatewayRule::Collection) {
        methods.askCollection(name, {}, [relay](const auto &rows) {
            if (relay)
                relay->follow(rows);
        });
    } else {
        relay->invoke(ownControlPort(*this), QCborMap::fromJsonObject(*request));
    }
    co_return {};
}

} // namespace qd::kube::server
