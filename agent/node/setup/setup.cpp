// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/setup/setup.h"

#include "agent/cluster/config/control_port.h"
#include "agent/cluster/config/external_etcd.h"
#include "agent/cluster/config/outside_addresses.h"
#include "agent/network/overlay/cluster_settings.h"
#include "agent/node/setup/network_setup.h"
#include "agent/store/encryption/engine/record.h"
#include "shared/base/host_port.h"
#include "shared/base/invalid.h"
#include "shared/base/random.h"
#include "shared/net/security/pki_folder.h"
#include "shared/net/security/verify.h"
#include "shared/protocol/api/methods/cluster.h"
#include "shared/protocol/api/methods/membership.h"

#include <QCborArray>
#include <QDateTime>
#include <QFile>

namespace qd::node {

namespace {

quint64 newId()
{
    SystemRandom random;
    quint64 id = 0;
    while (id == 0)
        id = random.next();
    return id;
}

/// A node takes over the cluster's settings for an external etcd, unless it has its own.
Result<void> saveStoreSettings(const Config &config, const QCborMap &answer)
{
    const auto reply = api::fromCbor<api::JoinReply>(answer);
    if (reply && !reply->externalEtcd.isEmpty())
        return saveExternalEtcd(
            config.paths.externalEtcd(), overridden(reply->externalEtcd, config.externalEtcd));
    if (!config.externalEtcd.isEmpty())
        qWarning("ignoring the --etcd-* settings: this cluster uses the embedded store");
    return {};
}

} // namespace

Result<MemberInfo> thisMachine(const Config &config)
{
    if (config.machineId.isEmpty())
        return invalid(QStringLiteral("/etc/machine-id is missing; specify --machine-id"));
    MemberInfo self;
    self.machineId = config.machineId;
    self.name = config.name;
    self.address = config.address.isEmpty() ? QStringLiteral("127.0.0.1") : config.address;
    self.etcdAddress = etcdAddress(config, self.address);
    self.peerPort = config.peerPort;
    self.etcdPort = config.etcdPort;
    self.controlPort = config.controlPort;
    self.peerUrls = config.etcd.advertisePeer;
    self.clientUrls = config.etcd.advertiseClient;
    return self;
}

security::Subject certificateSubject(const MemberInfo &member)
{
    return {
        {security::Identity::Kind::Node, member.machineId, security::Role::None, member.name},
        {member.address, member.name}};
}

Result<NodeIdentity> initCluster(const Config &config)
{
    const auto machine = thisMachine(config);
    if (!machine)
        return fail(machine.error());
    auto ranges = chooseRanges(config);
    if (!ranges)
        return fail(ranges.error());
    if (const auto claimed = claimStateFolder(config.paths); !claimed)
        return fail(claimed.error());
    ranges->isEncrypted = chooseEncryption(config, *ranges);
    if (const auto saved = network::saveInitialRanges(config.paths.state, *ranges); !saved)
        return fail(saved.error());
    NodeIdentity identity;
    identity.self = *machine;
    identity.self.id = newId();
    identity.cluster = newId();
    identity.clusterName = config.clusterName;
    identity.founder = true;
    const security::Subject subject = certificateSubject(*machine);
    const auto made = security::PkiFolder(config.paths.pki()).create(config.clusterName, subject);
    if (!made)
        return fail(made.error());
    QD_TRY(saveGivenOutsideAddresses(config));
    if (const auto saved = saveIdentity(config.paths, identity); !saved)
        return fail(saved.error());
    return identity;
}

Joining::Joining(Config config)
    : m_config(std::move(config))
{
}

Joining::~Joining() = default;

void Joining::start(const QString &token, const QString &peer, Done done)
{
    m_done = std::move(done);
    const auto parsed = security::JoinToken::parse(token);
    if (!parsed)
        return m_done(fail(parsed.error()));
    const auto address = parseHostPort(peer, rpc::kControlPort);
    if (!address)
        return m_done(fail(address.error()));
    const auto machine = thisMachine(m_config);
    if (!machine)
        return m_done(fail(machine.error()));
    // Before the token is used: what cannot be kept must not be asked for.
    if (const auto claimed = claimStateFolder(m_config.paths, m_replacesWorker); !claimed)
        return m_done(fail(claimed.error()));
    m_client = std::make_unique<rpc::JoinClient>(*parsed);
    m_client->connectTo(
        address->host, address->port, [this](const Result<QSslCertificate> &authority) {
            if (!authority)
                return m_done(fail(authority.error()));
            ask();
        });
}

void Joining::ask()
{
    const auto machine = thisMachine(m_config);
    const auto key = security::makeKey();
    if (!machine || !key)
        return m_done(fail(!machine ? machine.error() : key.error()));
    const auto request = security::makeRequest(*key, machine->name);
    if (!request)
        return m_done(fail(request.error()));
    m_key = *key;
    QCborMap params = toMap(*machine);
    params.remove(QStringLiteral("raftId"));
    params.insert(QStringLiteral("csr"), QString::fromLatin1(*request));
    params.insert(QStringLiteral("storeFormat"), encryption::kEncryptedFormat);
    m_client->ask(api::kClusterJoin.name, params, [this](const Result<QCborMap> &answer) {
        m_done(answer ? accept(*answer) : Result<NodeIdentity>(fail(answer.error())));
    });
}

Result<NodeIdentity> Joining::accept(const QCborMap &answer) const
{
    const auto text = [&answer](const char *key) {
        return answer.value(QLatin1String(key)).toString();
    };
    NodeIdentity identity;
    const auto machine = thisMachine(m_config);
    if (!machine)
        return fail(machine.error());
    identity.self = *machine;
    identity.self.id = idFromText(text("raftId"));
    identity.cluster = idFromText(text("clusterId"));
    identity.clusterName = text("clusterName");
    const QCborArray members = answer.value(QLatin1String("members")).toArray();
    for (const QCborValue &value : members) {
        const auto member = memberFromMap(value.toMap());
        if (member && member->id != identity.self.id)
            identity.peers.append(*member);
    }
    if (identity.self.id == 0 || identity.cluster == 0 || identity.peers.isEmpty())
        return fail(code::badInput, QStringLiteral("invalid response from the cluster"));
    const security::PkiFolder pki(m_config.paths.pki());
    const auto authority = pki.saveAuthority(text("ca").toLatin1(), text("caKey").toLatin1());
    if (!authority)
        return fail(authority.error());
    if (const auto saved = pki.saveNode(text("certificate").toLatin1(), m_key); !saved)
        return fail(saved.error());
    // Keys that do not fit together must be seen now, not at the first start.
    if (const auto loaded = pki.node(); !loaded)
        return fail(loaded.error());
    if (const auto saved = saveStoreSettings(m_config, answer); !saved)
        return fail(saved.error());
    QD_TRY(saveGivenOutsideAddresses(m_config));
    if (const auto saved = saveIdentity(m_config.paths, identity); !saved)
        return fail(saved.error());
    return identity;
}

Task<QCborMap> callOwnAgent(Config config, QString method, QCborMap params, int deadlineMs)
{
    const auto identity = loadIdentity(config.paths);
    if (!identity && QFile::exists(config.paths.workerIdentity()))
        co_return fail(
            code::denied, QStringLiteral("a worker cannot create tokens; run this on a voter"));
    if (!identity)
        co_return fail(identity.error());
    const auto credentials = security::PkiFolder(config.paths.pki()).node();
    if (!credentials)
        co_return fail(credentials.error());
    rpc::Target target;
    target.address = config.address.isEmpty() ? identity->self.address : config.address;
    target.port = config.controlPort;
    if (const quint16 stored = identity->self.controlPort;
        !config.isControlPortSet && stored == fallbackControlPort(identity->self.peerPort))
        target.port = stored;
    target.tls = security::clientTls(*credentials, security::alpnControl);
    target.client = QStringLiteral("quarterdeckd token");
    target.verify = [root = credentials->authority](const QSslSocket &socket) -> Result<void> {
        const auto node = security::verifyNode(socket.peerCertificate(), root);
        return node ? Result<void>() : fail(node.error());
    };
    // Deleted later, with the connection, because the task resumes inside their callbacks.
    const QScopedPointer<QObject, QScopedPointerDeleteLater> context(new QObject);
    auto dialling = fromCallback<rpc::Dialled>(
        [&](const auto &done) { rpc::dial(target, context.get(), done); });
    const auto dialled = co_await dialling;
    if (!dialled)
        co_return fail(dialled.error());
    QObject::connect(context.get(), &QObject::destroyed, [connection = dialled->connection] {});
    // Whoever may read the node's key may admit others: the authority's key lies beside it.
    const QCborMap extra{
        {QStringLiteral("as"),
         QCborMap{{QStringLiteral("role"), security::roleName(security::Role::Admin)}}}};
    auto calling = fromCallback<QCborMap>([&](const auto &done) {
        dialled->connection->call(method, params, deadlineMs, done, extra);
    });
    co_return co_await calling;
}

Task<QString> requestToken(Config config, api::TokenRequest request)
{
    const auto answer = co_await callOwnAgent(config, api::kClusterToken.name, api::toMap(request));
    co_return answer.map(
        [](const QCborMap &map) { return map.value(QLatin1String("token")).toString(); });
}

} // namespace qd::node
