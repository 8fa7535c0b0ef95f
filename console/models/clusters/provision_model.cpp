// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/clusters/provision_model.h"

#include "console/client/session/user_profiles.h"
#include "console/models/clusters/clusters.h"
#include "console/models/common/recorded_workflow.h"
#include "shared/os/home_directory.h"
#include "shared/os/text_file.h"
#include "shared/protocol/api/backup_target.h"

#include <QCryptographicHash>
#include <QJsonDocument>
#include <QRegularExpression>

namespace qd::models {
namespace {

/// A machine of the demo passes its checks and refuses every change.
Task<QByteArray> runInDemo(QString host, provision::Script script)
{
    if (script.log) // only changes are logged
        co_return fail(code::unsupported, ProvisionModel::tr("The demo changes no machine."));
    const QByteArray id = QCryptographicHash::hash(host.toUtf8(), QCryptographicHash::Md5).toHex();
    co_return QByteArray(
        "system=debian "
        "13\narchitecture=amd64\nsystemd=yes\ncpus=4\nmemory=8388608\nfree=83886080\nid=" +
        id + "\nname=demo-" + id.left(4) +
        "\ntime=" + QByteArray::number(QDateTime::currentSecsSinceEpoch()));
}

Task<provision::Shell> logInToDemo(QString destination, QString /*via*/)
{
    co_return provision::Shell{std::bind_front(runInDemo, destination)};
}

QString factsText(const provision::Facts &facts)
{
    const auto size = [](qint64 kib) { return QString::number(double(kib) / (1 << 20), 'f', 1); };
    return ProvisionModel::tr("%1 · %2 %3 · %4 CPU · %5 GiB memory · %6 GiB free")
        .arg(
            facts.hostName, facts.system, facts.architecture, QString::number(facts.cpus),
            size(facts.memoryKiB), size(facts.freeKiB));
}

Result<api::BackupTarget> backupTargetOf(const QVariantMap &form)
{
    const auto text = [&form](const char *key) { return form.value(key).toString().trimmed(); };
    api::BackupTarget target{
        text("target").remove(QRegularExpression("/$")), text("password"), text("s3AccessKeyId"),
        text("s3SecretAccessKey"), text("s3Region")};
    for (const auto &[key, value] :
         {std::pair("caCertificate", &target.caCertificate),
          {"sshKey", &target.sshKey},
          {"sshKnownHosts", &target.sshKnownHosts}}) {
        if (text(key).isEmpty())
            continue;
        QD_TRY_ASSIGN(bytes, readTextFile(expandHome(text(key)), api::kMaxBackupSecretBytes));
        *value = QString::fromUtf8(*bytes).trimmed();
    }
    return target;
}

Task<QByteArray> runRecover(provision::Environment ssh, QString name, QString host, bool confirmed)
{
    if (!ssh.login || !ssh.profiles)
        co_return fail(code::denied, ProvisionModel::tr("This session cannot change machines."));
    QD_CO_TRY_ASSIGN(profile, ssh.profiles->store().load(name));
    QD_CO_TRY_ASSIGN(shell, co_await ssh.login(host, profile->via));
    const provision::Script identify{"cat /var/lib/quarterdeck/identity.json || true"};
    QD_CO_TRY_ASSIGN(identity, co_await shell->run(identify));
    if (QJsonDocument::fromJson(*identity)["clusterId"] != profile->clusterId)
        co_return fail(code::denied, ProvisionModel::tr("It is not a voter of this cluster."));
    const provision::Script script{
        confirmed ? "quarterdeckd recover --yes" : "quarterdeckd recover 2>&1 || true"};
    co_return co_await shell->run(script);
}

} // namespace

QVariantList ProvisionModel::machines() const
{
    QVariantList rows;
    if (!m_run)
        return rows;
    const bool isBusy = m_phase == Checking || m_phase == Applying;
    const std::array tones{
        m_phase == Checked ? Tone::Good : Tone::Neutral, isBusy ? Tone::Busy : Tone::Warn,
        Tone::Good, Tone::Bad};
    for (const provision::Machine &machine : m_run->plan().machines)
        rows << QVariantMap{
            {"name", machine.name()},
            {"facts", machine.isReplaced ? tr("Leaves the cluster")
                      : machine.facts    ? factsText(*machine.facts)
                                         : QString()},
            {"worker", machine.isWorker},
            {"step", machine.step},
            {"tone", int(tones.at(size_t(machine.state)))},
            {"error", machine.error},
            {"warnings", machine.warnings.join(u'\n')}};
    return rows;
}

QString ProvisionModel::log() const
{
    const bool exists = m_run && size_t(m_selected) < m_run->plan().machines.size();
    return exists ? m_run->plan().machines[size_t(m_selected)].log.join(u'\n') : QString();
}

void ProvisionModel::begin(const QVariantMap &form)
{
    edit();
    const auto text = [&form](const char *key) { return form.value(key).toString().trimmed(); };
    const QStringList actions{"create", "add", "replace", "upgrade", "reset", "restore"};
    const qsizetype action = actions.indexOf(text("action"));
    const bool founds = provision::Request{provision::Action(action)}.founds();
    const auto *const clusters = qobject_cast<Clusters *>(session()->parent());
    session::Client *const client = founds ? nullptr : session()->client();
    if (action < 0 || !clusters || clusters->isReadOnlyLocked() ||
        (!founds && !(client && session()->mayAdminister())))
        return setPhase(Editing, tr("This needs the admin role, with read-only mode off."));
    const auto target = backupTargetOf(form);
    if (!target)
        return setPhase(Editing, target.error().text());
    provision::Request request{
        .action = provision::Action(action),
        .machines = text("machines").split(QRegularExpression("[\\s,]+"), Qt::SkipEmptyParts),
        .name = text("name"),
        .packages = text("packages"),
        .keyFile = text("keyFile"),
        .version = text("version"),
        .user = text("user"),
        .via = text("via"),
        .minimal = form.value("minimal").toBool(),
        .force = form.value("force").toBool(),
        .backupTarget = *target,
        .backupId = text("backupId"),
        .holds = form.value("holds").toBool(),
        .mesh = text("mesh")};
    if (request.joins()) { // proposes three voters, or one if there cannot be three
        const qsizetype present = client ? session()->nodes()->voterCount() : 0;
        const qsizetype voters =
            qMax<qsizetype>(0, (present + request.machines.size() < 3 ? 1 : 3) - present);
        request.workers = request.machines.mid(voters);
        request.machines = request.machines.mid(0, voters);
    }
    provision::Environment environment{.login = logInToDemo};
    clusters->connector().enableProvisioning(environment);
    if (environment.profiles && !text("identity").isEmpty())
        environment.login =
            provision::sshLogin(environment.prompter, {.identityFile = text("identity")});
    if (!environment.profiles && !request.joins())
        return setPhase(Editing, tr("The demo changes no machine."));
    m_identityFile = text("identity");
    m_run = std::make_unique<provision::Run>(request, environment, client);
    connect(m_run.get(), &provision::Run::changed, this, &ProvisionModel::changed);
    connect(session(), &ClusterSession::readOnlyChanged, m_run.get(), [this] { edit(); });
    auto *const logTimer = new QTimer(m_run.get());
    logTimer->setSingleShot(true);
    logTimer->callOnTimeout(this, &ProvisionModel::logChanged);
    connect(m_run.get(), &provision::Run::logged, logTimer, [logTimer] {
        if (!logTimer->isActive())
            logTimer->start(std::chrono::milliseconds(300));
    });
    proceed();
}

void ProvisionModel::setWorker(int index, bool isWorker)
{
    if (m_phase != Checked && m_phase != Rejected)
        return;
    m_run->setWorker(size_t(index), isWorker);
    m_phase = Rejected;
    proceed();
}

void ProvisionModel::proceed()
{
    if (!m_run || m_task.isRunning())
        return;
    setPhase(m_phase == Checked || m_phase == Stopped ? Applying : Checking);
    const ScriptCall call = provisioningCall(m_run->plan(), m_identityFile);
    m_task =
        (m_phase == Applying ? recorded(session()->client(), call, m_run->apply()) : m_run->check())
            .spawn(this, std::bind_front(&ProvisionModel::finish, this));
}

void ProvisionModel::finish(const Result<void> &result)
{
    const provision::Plan &plan = m_run->plan();
    if (!result) {
        const Phase failed = m_phase == Applying ? Stopped : Rejected;
        return setPhase(plan.machines.empty() ? Editing : failed, result.error().text());
    }
    setPhase(m_phase == Applying ? Finished : Checked);
    if (m_phase != Finished || !plan.request.founds())
        return;
    QStringList warnings;
    for (const provision::Machine &machine : plan.machines) {
        if (!machine.warnings.isEmpty())
            warnings << machine.name() + ": " + machine.warnings.join("; ");
    }
    Q_EMIT qobject_cast<ConsoleSession *>(session())->profilesChanged();
    auto *const clusters = qobject_cast<Clusters *>(session()->parent());
    QTimer::singleShot(
        0, clusters, [clusters, warnings, name = plan.request.name] { // destroys the run
            clusters->openPaired(name);
            if (!warnings.isEmpty())
                Q_EMIT clusters->current()->notify(
                    Tone::Warn, tr("Cluster created with warnings"), warnings.join(u'\n'), {}, {},
                    {});
        });
}

void ProvisionModel::recoverQuorum(const QString &machine, bool confirmed, const QJSValue &onEnd)
{
    provision::Environment environment;
    const auto *const clusters = qobject_cast<Clusters *>(session()->parent());
    if (clusters != nullptr && !session()->isReadOnly())
        clusters->connector().enableProvisioning(environment);
    const QString profile = session()->profile();
    runRecover(environment, profile, machine, confirmed).spawn(this, [onEnd](const auto &output) {
        const QString text = output ? QString::fromUtf8(*output) : output.error().text();
        const qsizetype question = text.indexOf(u"quarterdeckd: nothing was changed; add --yes");
        onEnd.call({text.left(question).trimmed(), question >= 0});
    });
}

void ProvisionModel::stop()
{
    if (m_phase != Applying)
        return edit();
    m_task.cancel();
    setPhase(Stopped, tr("Stopped. A command or drain that has begun may still finish."));
}

void ProvisionModel::edit()
{
    m_task.cancel();
    m_run.reset();
    m_selected = 0;
    setPhase(Editing, m_phase == Applying ? tr("Interrupted. Start again to resume.") : QString());
}

void ProvisionModel::setPhase(Phase phase, const QString &error)
{
    m_phase = phase;
    m_error = error;
    Q_EMIT changed();
    Q_EMIT logChanged();
}

} // namespace qd::models
