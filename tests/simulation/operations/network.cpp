// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/simulation/operations/network.h"

#include "shared/formats/kube/yaml.h"
#include "shared/net/rpc/dial.h"
#include "shared/net/rpc/server_session.h"
#include "tests/simulation/operations/agent.h"

namespace qd::opsim {
namespace {

class SimSocket final : public QSslSocket {
public:
    struct End {
        Process *process;
        QPointer<SimSocket> socket = {};
        qint64 arrivalMs = 0;
        bool isBroken = false; ///< it has missed some bytes
    };
    using EndPtr = std::shared_ptr<End>;

    SimSocket(const EndPtr &own, EndPtr peer)
        : m_own(own)
        , m_peer(std::move(peer))
    {
        own->socket = this;
        setOpenMode(ReadWrite | Unbuffered);
        setSocketState(ConnectedState);
    }
    ~SimSocket() override { setSocketState(UnconnectedState); }
    void close() override
    {
        setSocketState(UnconnectedState);
        QSslSocket::close();
    }
    qint64 bytesAvailable() const override { return m_input.size(); }
    void disconnectFromHost() override { send(m_peer, std::nullopt); }

private:
    qint64 readData(char *data, qint64 limit) override
    {
        const qint64 size = std::min<qint64>(limit, m_input.size());
        std::copy_n(m_input.constData(), size, data);
        m_input.remove(0, size);
        return size;
    }

    qint64 writeData(const char *data, qint64 size) override
    {
        if (m_peer->process->isAlive)
            send(m_peer, QByteArray(data, size));
        else
            send(m_own, std::nullopt);
        return size;
    }

    /// Without bytes, it closes the connection.
    void send(const EndPtr &to, const std::optional<QByteArray> &bytes) const
    {
        const EndPtr &from = to == m_own ? m_peer : m_own;
        to->isBroken |= !world().canSend(from->process->node, to->process->node);
        if (to->isBroken || !m_own->process->isAlive)
            return;
        to->arrivalMs = std::max(to->arrivalMs, nowMs() + world().latencyMs(to->process->node));
        after(to->arrivalMs - nowMs(), *to->process, [to, bytes] {
            if (to->socket && bytes) {
                to->socket->m_input += *bytes;
                Q_EMIT to->socket->readyRead();
            } else if (to->socket) {
                Q_EMIT to->socket->disconnected();
            }
        });
    }

    EndPtr m_own;
    EndPtr m_peer;
    QByteArray m_input;
};

Task<rpc::Dialled> connectTo(int node, security::Identity identity)
{
    constexpr int timeoutMs = 5'000;
    const bool isReachable = world().canReach(currentProcess().node, node);
    co_await sleepFor(std::chrono::milliseconds(isReachable ? 1 : timeoutMs));
    Agent *const agent = world().machines.at(node).agent;
    if (!isReachable || !agent->process.isAlive)
        co_return fail(code::unreachable, "Cannot connect");
    const auto client = std::make_shared<SimSocket::End>(SimSocket::End{&currentProcess()});
    const auto server = std::make_shared<SimSocket::End>(SimSocket::End{&agent->process});
    after(0, agent->process, [=] {
        auto accepted =
            std::make_unique<rpc::Connection>(std::make_unique<SimSocket>(server, client));
        new rpc::ServerSession(
            std::move(accepted), {identity, identity.role}, {}, agent->methods,
            nullptr); // deletes itself
    });
    const std::shared_ptr<rpc::Connection> connection(
        new rpc::Connection(std::make_unique<SimSocket>(client, server)),
        std::mem_fn(&QObject::deleteLater));
    auto hello = fromCallback<QCborMap>([&](const auto &done) {
        connection->call("hello", {{"version", 1}}, timeoutMs, done);
    });
    const auto welcome = co_await hello;
    if (!welcome)
        co_return fail(code::unreachable, welcome.error().message);
    co_return rpc::Dialled{connection, *welcome};
}

} // namespace

Task<QCborMap> callMethod(QString method, QCborMap request, QString caller)
{
    const security::Identity user{
        security::Identity::Kind::Person,
        {},
        security::Role::Admin,
        caller.isEmpty() ? "admin" : caller};
    int node = between(0, kNodes - 1);
    auto dialled = co_await connectTo(node, user);
    for (int tries = 1; !dialled && tries < kNodes; ++tries)
        dialled = co_await connectTo(++node % kNodes, user);
    QD_CO_TRY(dialled);
    trace(method + " on " + world().machines[node % kNodes].name);
    std::shared_ptr<rpc::Stream> stream;
    auto call = fromCallback<QCborMap>([&](const auto &done) {
        stream =
            dialled->connection->open(method, request, 0, [done](const Result<QCborMap> &reply) {
                if (!reply || !reply->contains(QLatin1String("stream")))
                    done(reply);
            });
        QObject::connect(stream.get(), &rpc::Stream::ended, [done](const Error &why) {
            done(why.code.isEmpty() ? Result<QCborMap>() : fail(why));
        });
    });
    const auto reply = co_await call;
    co_await yield(); // leaves the stream's signal
    trace(method + ": " + (reply ? "done" : reply.error().text()));
    // A request that has timed out may still take effect. A workflow's next one must come later.
    const Process &server = world().machines[node % kNodes].agent->process;
    while (!reply && server.isAlive && nowMs() < server.pausedUntilMs + 5'000)
        co_await sleepFor(std::chrono::seconds(1));
    co_return reply;
}

Task<QCborMap> insistOn(QString method, QCborMap request)
{
    for (int failures = 1;; failures += world().isCalm()) {
        const auto reply = co_await callMethod(method, request);
        if (reply || failures == 10)
            co_return reply;
        co_await sleepBetween(5'000, 10'000);
    }
}

Task<> createObjects(QByteArray yaml)
{
    QD_CO_TRY_ASSIGN(objects, kube::parseYamlDocuments(yaml));
    for (const QJsonObject &object : *objects)
        QD_CO_TRY(co_await insistOn("kubectl.create", QCborMap::fromJsonObject(object)));
    co_return {};
}

Task<QCborMap> deleteObject(const kube::Key &key)
{
    // A repetition must not delete an object that another workflow has restored meanwhile.
    const kube::ObjectPtr object = world().objects().find(key);
    const QCborMap metadata{
        {"namespace", key.ns}, {"name", key.name}, {"uid", object ? object->uid : QString()}};
    return insistOn(
        "kubectl.delete", {{"kind", kube::resourceOf(key.kind).kindName}, {"metadata", metadata}});
}

} // namespace qd::opsim

void qd::rpc::dial(const Target &target, QObject *context, DialAnswer done)
{
    const opsim::Machine &own = opsim::currentMachine();
    const auto &machines = opsim::world().machines;
    opsim::connectTo(
        std::ranges::find(machines, target.address, &opsim::Machine::address)->index,
        {security::Identity::Kind::Node, own.id, security::Role::Viewer, own.name})
        .spawn(context, std::move(done));
}
