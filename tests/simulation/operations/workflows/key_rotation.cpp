// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/encryption/service.h"
#include "shared/protocol/api/methods/encryption.h"
#include "tests/simulation/operations/network.h"
#include "tests/simulation/operations/workflows/access.h"

namespace qd::opsim {
namespace {

const QString kCounter = encryption::kAgentSecrets + QStringLiteral("/simulated/counter");
const QString kPassword = encryption::kKubernetesSecrets + QStringLiteral("/default/password");

encryption::Record encryptionRecord()
{
    return encryption::recordIn(world().log.truth.getLocal({encryption::kRecordKey}))
        .value_or(encryption::Record());
}

QMap<QString, QByteArray> storedSecrets()
{
    QMap<QString, QByteArray> all;
    for (const QLatin1String root : {encryption::kKubernetesSecrets, encryption::kAgentSecrets}) {
        const auto listing = world().log.truth.getLocal({.key = root, .recursive = true});
        store::forEachNode(listing.value_or(store::Event()).node, [&all](const store::Node &node) {
            if (!node.value.isEmpty() && encryption::isSecretPath(node.key))
                all.insert(node.key, node.value);
        });
    }
    return all;
}

Task<QCborMap> incrementCounter(Agent *agent)
{
    const store::KeyEdit increment = [](const Result<QByteArray> &stored) {
        return QByteArray::number(stored.value_or(QByteArray()).toInt() + 1);
    };
    auto editing = store::editKey(agent->store, kCounter, increment);
    QD_CO_TRY(co_await editing);
    co_return QCborMap();
}

/// One secret stays the same, one is a counter that a client increments, and one is new.
class KeyRotation final : public Workflow {
    void extend(Agent &agent) override
    {
        useAccess(agent);
        agent.use(encryption::start);
        agent.methods.add("counter.increment", security::Role::Admin, [&agent](const auto &call) {
            incrementCounter(&agent).spawn(&agent, std::bind_front(&rpc::Call::reply, call));
        });
    }

    static Task<> createSecret(const QByteArray &name)
    {
        return createObjects(
            "{apiVersion: v1, kind: Secret, metadata: {namespace: default, name: " + name +
            "}, stringData: {value: sesame}}");
    }

    Task<> prepare() override
    {
        QD_CO_TRY(co_await createSecret("password"));
        QD_CO_TRY(co_await insistOn("counter.increment", QCborMap()));
        QD_CO_TRY(co_await insist(api::kEncryptionEnable));
        auto settled = until([this] { return unfinished().isEmpty(); });
        co_return co_await settled;
    }

    Task<> run() override
    {
        m_oldKeyId = encryptionRecord().keyId;
        m_isWriting = true;
        write().spawn(&m_tasks, [this](const Result<void> &done) {
            if (!done)
                violated("cannot write a secret: " + done.error().text());
            m_isWriting = false;
        });
        co_await sleepBetween(0, 200);
        QD_CO_TRY(co_await insist(api::kEncryptionRotate));
        auto written = until([this] { return !m_isWriting; });
        co_return co_await written;
    }

    static Task<> write()
    {
        for (int i = 0; i < 4; ++i) {
            QD_CO_TRY(co_await insistOn("counter.increment", QCborMap()));
            co_await sleepBetween(0, 150);
        }
        co_return co_await createSecret("token");
    }

    /// Every voter can decrypt every secret, and no rewrite changes one or undoes a write.
    void check() override
    {
        const QMap<QString, QByteArray> secrets = storedSecrets();
        for (const Machine &machine : world().machines) {
            QMap<QString, QByteArray> &checked = m_checked[machine.agent];
            for (const auto &[key, value] : secrets.asKeyValueRange()) {
                if (std::exchange(checked[key], value) != value)
                    checkSecret(machine, key, value);
            }
        }
        if (!m_oldKeyId.isEmpty() && !(secrets.contains(kPassword) && secrets.contains(kCounter)))
            violated("a secret is gone");
    }

    void checkSecret(const Machine &machine, const QString &key, const QByteArray &value)
    {
        const auto plaintext = machine.agent->store.keys().open(key, value);
        if (!plaintext)
            violated(machine.name + " cannot decrypt " + key);
        if (!m_oldKeyId.isEmpty() && !encryption::isSealed(value))
            violated(key + " is stored as plaintext");
        const QByteArray before = std::exchange(m_plaintexts[key], *plaintext);
        if (key == kPassword && !before.isEmpty() && before != *plaintext)
            violated("a secret has changed");
        if (key == kCounter && plaintext->toInt() < before.toInt())
            violated("a write of a secret was undone");
    }

    QString unfinished() override
    {
        const encryption::Record record = encryptionRecord();
        if (record.keyId == m_oldKeyId || record.isRewriting)
            return "the rotation";
        for (const QByteArray &value : storedSecrets()) {
            if (encryption::keyIdOf(value) != record.keyId)
                return "a secret has an old key";
        }
        for (const Machine &machine : world().machines) {
            if (!machine.agent->store.directory().lastPurge().endsWith(
                    ' ' + QByteArray::number(record.rewrittenIndex)))
                return machine.name + " has not purged its log";
        }
        return {};
    }

    QByteArray m_oldKeyId;
    bool m_isWriting = false;
    QMap<const Agent *, QMap<QString, QByteArray>> m_checked;
    QMap<QString, QByteArray> m_plaintexts;
    QObject m_tasks;
};

const bool kHasKeyRotation = addWorkflow<KeyRotation>("key-rotation");

} // namespace
} // namespace qd::opsim
