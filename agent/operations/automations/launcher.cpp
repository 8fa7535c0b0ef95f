// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/automations/launcher.h"

#include "agent/cluster/access/service.h"
#include "agent/cluster/control/interfaces.h"
#include "agent/host/nodeunits/settings.h"
#include "shared/base/effect.h"
#include "shared/base/invalid.h"
#include "shared/os/files.h"
#include "shared/os/process.h"
#include "shared/os/remove_tree.h"
#include "shared/os/replace_file.h"

#include <QCoreApplication>
#include <QDir>

namespace qd::automations {
namespace {

/// For the two qdctl processes and Git, besides the script's own memory.
constexpr int kOverheadMiB = 256;

QStringList unitLines(const Definition &definition, const QString &directory)
{
    QStringList lines{
        "Description=Automation " + definition.name,
        "Type=exec",
        "ExecStart=\"" + hostProgram() + "\" automation-host job",
        "ExecStopPost=/bin/rm -rf \"" + directory + '"',
        "WorkingDirectory=" + directory,
        "SyslogIdentifier=" + definition.name,
        QStringLiteral("MemoryMax=%1M").arg(definition.memoryMiB + kOverheadMiB),
        "Nice=5",
        "KillMode=mixed",
        "TimeoutStopSec=10",
        "NoNewPrivileges=yes",
        "CollectMode=inactive-or-failed"};
    return lines;
}

/// In lower case, because Git ignores HTTP_PROXY.
QMap<QString, QString> proxyVariables()
{
    QMap<QString, QString> variables;
    for (const QByteArray name : {"http_proxy", "https_proxy", "all_proxy", "no_proxy"}) {
        const QString value = qEnvironmentVariable(name, qEnvironmentVariable(name.toUpper()));
        if (!value.isEmpty())
            variables.insert(name, value);
    }
    return variables;
}

} // namespace

security::Identity identityOf(const Definition &definition)
{
    return {
        .kind = security::Identity::Kind::Person,
        .role = security::roleFromName(definition.role).value_or(security::Role::None),
        .name = kIdentityPrefix + definition.name};
}

QString hostProgram()
{
    const QString sibling = QCoreApplication::applicationDirPath() + "/qdctl";
    return QFileInfo(sibling).isExecutable() ? sibling : os::findProgram("qdctl");
}

Launcher::Launcher(const operations::Context &context, Catalog &catalog)
    : m_context(context)
    , m_catalog(catalog)
    , m_engine({.socket = context.agent.engineSocket}, systemd::Client::Subscription::JobResults)
{
}

Result<QMap<QString, QString>> Launcher::secretsOf(const Definition &definition) const
{
    QMap<QString, QString> variables;
    for (const QString &name : definition.secrets) {
        const kube::ObjectPtr secret = m_context.kubernetes.state().find(
            {kube::Kind::Secret, name.section(u'/', 0, 0), name.section(u'/', 1)});
        if (!secret)
            return invalid("The Secret " + name + " does not exist");
        const QJsonObject data = kube::objectAt(secret->json, "data");
        for (auto each = data.begin(); each != data.end(); ++each) {
            const auto value = QByteArray::fromBase64(each->toString().toLatin1());
            if (const auto added = addSecretVariable(variables, each.key(), value); !added)
                return fail(added.error().during("Cannot use the Secret " + name));
        }
    }
    return variables;
}

QStringList Launcher::voterAddresses() const
{
    QStringList addresses;
    for (const control::Member &member : m_context.agent.membership.members()) {
        if (member.worker)
            continue;
        const QString host =
            member.address.contains(u':') ? u'[' + member.address + u']' : member.address;
        addresses.insert(
            member.nodeId == m_context.agent.machineId ? 0 : addresses.size(),
            host + u':' + QString::number(member.controlPort));
    }
    return addresses;
}

Task<Job> Launcher::prepare(Record record)
{
    const Definition &definition = record.definition;
    QD_CO_TRY_ASSIGN(
        payload, co_await readPayload(m_catalog.store, definition.name, record.revision));
    if (!definition.secrets.isEmpty())
        QD_CO_TRY(co_await m_context.kubernetes.cache.sync());
    QD_CO_TRY_ASSIGN(secrets, secretsOf(definition));
    auto certify = m_context.access->certify(
        identityOf(definition), payload->key.toLatin1(), payload->certificate.toLatin1());
    QD_CO_TRY_ASSIGN(certificate, co_await certify);
    QD_CO_TRY_ASSIGN(ca, m_context.access->installedCa());
    Job job{
        .definition = definition,
        .run = record.current.value_or(AutomationRun()),
        .token = record.token,
        .secrets = *secrets,
        .checkout = m_context.agent.workloads.stateDirectory + "/automations/" + definition.name,
        .addresses = voterAddresses(),
        .ca = ca->certificatePem(),
        .certificate = *certificate,
        .key = payload->key.toLatin1(),
        .proxy = proxyVariables()};
    job.definition.script = payload->script;
    co_return job;
}

Task<> Launcher::launch(Record record)
{
    QD_CO_TRY_ASSIGN(job, co_await prepare(record));
    co_return co_await startUnit(*job);
}

QD_EFFECT Task<> Launcher::startUnit(Job job)
{
    const QString unit =
        unitNameOf(job.run.name, QStringLiteral("%1.%2").arg(job.run.number).arg(job.run.attempt));
    const QString directory = m_context.agent.workloads.runDirectory + "/automations/" + unit;
    QD_CO_TRY_ASSIGN(settings, nodeunits::settingsOf(unit, unitLines(job.definition, directory)));
    QD_CO_TRY(makeDirectory(directory));
    QD_CO_TRY(replaceFile(directory + "/job", api::toMap(job).toCborValue().toCbor(), 0600));

    if (!m_engine.isOpen())
        m_engine.open();
    const QVariantList arguments{
        unit, "fail", QVariant::fromValue(*settings),
        QVariant::fromValue(QList<nodeunits::Companion>())};
    auto start = fromCallback<QString>([&](const auto &done) {
        m_engine.runJob(
            "StartTransientUnit", arguments,
            [done](const Result<quint32> &queued) {
                if (!queued)
                    done(fail(queued.error()));
            },
            [done](quint32, const Result<QString> &result) { done(result); });
    });
    const auto result = co_await start;
    if (result == QStringLiteral("done"))
        co_return {};
    ignore(removeTree(directory));
    co_return fail(
        code::io, "Cannot start " + unit + ": " + (result ? *result : result.error().text()));
}

} // namespace qd::automations
