// SPDX-License-Identifier: GPL-3.0-or-later
// The process of one run of an automation. The agent starts it as a transient unit.
#include "console/cli/automation/alert_relay.h"
#include "console/cli/automation/checkout.h"
#include "console/cli/automation/run_lease.h"
#include "console/cli/automation/task_run.h"
#include "console/cli/core/invocation.h"
#include "console/client/session/remote_client.h"
#include "console/client/session/user_profiles.h"
#include "console/scripting/script_supervisor.h"
#include "shared/async/retry.h"
#include "shared/base/json_text.h"
#include "shared/net/security/verify.h"
#include "shared/os/bundle.h"
#include "shared/os/text_file.h"

#include <QCoreApplication>
#include <QDir>

namespace qd::cli {
namespace {

using automations::Job;
using scripting::OutputKind;

constexpr qsizetype kMaxJobBytes = 2 << 20;
/// Shorter values would mask ordinary words and numbers.
constexpr qsizetype kMinMaskedLength = 6;
/// Leaves time for the stack trace of an error.
constexpr int kStopAfterErrorMs = 500;

/// The values, their lines, and their forms in JSON. The longest come first, because one may
/// contain another.
QStringList maskedTexts(const QMap<QString, QString> &secrets)
{
    QStringList texts;
    for (const QString &value : secrets) {
        for (const QString &part : value.split(u'\n') + QStringList(value)) {
            const QString text = part.trimmed();
            if (text.size() >= kMinMaskedLength)
                texts << text << QString::fromUtf8(compactJson(text)).mid(1).chopped(1);
        }
    }
    texts.removeDuplicates();
    std::ranges::stable_sort(texts, std::greater(), &QString::size);
    return texts;
}

class AutomationHost : public QObject {
public:
    AutomationHost(Invocation &run, Job job, const security::Credentials &credentials);

private:
    Task<> runScript();
    Result<void> saveProfile() const;
    void configure(const QString &commit);
    void take(const QString &line, OutputKind kind);
    QString log(QString line);
    /// The first cause of the end is the one that is reported.
    void end(const QString &state, const QString &message);
    void reportEnd();

    Invocation &m_run;
    const Job m_job;
    const QStringList m_masked = maskedTexts(m_job.secrets);
    const QString m_config = QDir::currentPath() + "/config";
    session::RemoteClient m_client;
    RunLease m_lease{m_client, {m_job.definition.name, m_job.token}};
    AlertRelay m_alerts{
        m_client, automations::kIdentityPrefix + m_job.definition.name,
        [this](const QString &line) { log(line); }};
    scripting::ScriptSupervisor m_script;
    api::AutomationOutcome m_outcome{m_job.definition.name, m_job.token};
    QString m_error; ///< the script's first one
    bool m_isRefused = false;
    bool m_isReporting = false;
    TaskHandle m_main;
    QObject m_tasks;
};

AutomationHost::AutomationHost(Invocation &run, Job job, const security::Credentials &credentials)
    : m_run(run)
    , m_job(std::move(job))
    , m_client(
          {.addresses = m_job.addresses,
           .credentials = credentials,
           .connectMs = 2'000,
           .longestPauseMs = 1'000,
           .limits = {.pingMs = 2'000, .deadMs = 5'000}})
    , m_script(
          os::ownProgram(), {"--config", m_config},
          {m_job.definition.turnSeconds * 1000, m_job.definition.memoryMiB})
{
    using namespace automations;
    connect(&m_script, &scripting::ScriptSupervisor::output, this, &AutomationHost::take);
    connect(&m_script, &scripting::ScriptSupervisor::finished, this, [this](int status) {
        if (!m_outcome.state.isEmpty())
            reportEnd();
        else if (!m_error.isEmpty())
            end(kFailed, m_error);
        else if (status != 0)
            end(kFailed, QStringLiteral("The script exited with status %1").arg(status));
        else
            end(kSucceeded, {});
    });
    run.onInterrupt([this] { end(kInterrupted, "Its unit was stopped on " + m_job.run.nodeName); });
    if (const int seconds = m_job.definition.timeoutSeconds)
        QTimer::singleShot(std::chrono::seconds(seconds), this, [this, seconds] {
            end(kFailed, QStringLiteral("Timed out after %1 s").arg(seconds));
        });
    // The automation was removed, or has another role now.
    connect(&m_client, &session::Client::trouble, this, [this](const Error &error) {
        const QString reason = error.detail.value("reason");
        m_isRefused |= reason == security::reason::revoked || reason == security::reason::wrongRole;
        if (m_isRefused && m_isReporting)
            m_run.finish();
        else if (m_isRefused)
            end(kCancelled, error.text());
    });
    m_client.connectToCluster();
    m_main = runScript().spawn(&m_tasks, [this](const Result<void> &result) {
        end(result ? kCancelled : kFailed, result ? QString() : result.error().text());
    });
}

/// Ends without an error when the cluster no longer wants the run.
Task<> AutomationHost::runScript()
{
    QD_CO_TRY_ASSIGN(isCurrent, co_await m_lease.renew());
    if (!*isCurrent)
        co_return {};
    m_run.out().line(QStringLiteral("Run %1, attempt %2 (%3)")
                         .arg(m_job.run.number)
                         .arg(m_job.run.attempt)
                         .arg(m_job.run.trigger));
    QD_CO_TRY(saveProfile());
    QObject owner;
    const auto begin = [this](const Result<QString> &commit) {
        if (!commit)
            return end(automations::kFailed, commit.error().text());
        configure(*commit);
        const api::AutomationDefinition &definition = m_job.definition;
        m_script.startText(definition.script, definition.file, definition.arguments);
    };
    const auto endTask = [this](const Result<void> &done) {
        if (done)
            return end(automations::kSucceeded, {});
        const bool isSkipped = done.error().code == kTaskSkipped;
        end(isSkipped ? automations::kCancelled : automations::kFailed, log(done.error().text()));
    };
    if (const auto task = applications::taskOf(m_job.definition))
        runAppTask(&m_client, m_job, *task, std::bind_front(&AutomationHost::log, this))
            .spawn(&owner, endTask);
    else if (m_job.definition.git.isEmpty())
        begin(QString());
    else
        cloneRepository(m_job).spawn(&owner, begin);
    co_return co_await m_lease.keep();
}

Result<void> AutomationHost::saveProfile() const
{
    const session::Profile profile{
        .name = "automation",
        .addresses = m_job.addresses,
        .authority = m_job.ca,
        .certificate = m_job.certificate};
    return session::UserProfiles(m_config).store().save(profile, m_job.key);
}

void AutomationHost::configure(const QString &commit)
{
    const api::AutomationDefinition &definition = m_job.definition;
    scripting::Permissions permissions{
        definition.allowNet, definition.allowRead, definition.allowWrite, {}};
    QMap<QString, QString> variables = m_job.secrets;
    variables.insert("QD_AUTOMATION", definition.name);
    variables.insert("QD_RUN", QString::number(m_job.run.number));
    variables.insert("QD_ATTEMPT", QString::number(m_job.run.attempt));
    variables.insert("QD_TRIGGER", m_job.run.trigger);
    variables.insert("QD_EVENT", m_job.run.event.isEmpty() ? "null" : m_job.run.event);
    if (!commit.isEmpty()) {
        variables.insert("QD_CHECKOUT", m_job.checkout);
        variables.insert("QD_COMMIT", commit);
        permissions.read.append(m_job.checkout);
    }
    permissions.env = variables.keys();
    QProcessEnvironment environment = QProcessEnvironment::systemEnvironment();
    for (const auto &[name, value] : variables.asKeyValueRange())
        environment.insert(name, value);
    m_script.setEnvironment(environment);
    m_script.setPermissions(permissions);
    if (definition.always) {
        m_script.setExtensionRequest(R"({"automation": true})");
        m_alerts.start();
    }
}

void AutomationHost::take(const QString &line, OutputKind kind)
{
    if (kind == OutputKind::Message) {
        const QJsonObject message = QJsonDocument::fromJson(line.toUtf8()).object();
        const QJsonValue alert = message[u"alert"];
        if (alert.isUndefined())
            return m_alerts.take(message);
        log((message[u"firing"].toBool() ? "alert: firing: " : "alert: resolved: ") +
            alert[u"title"].toString() + ": " + alert[u"subject"].toString());
    } else if (m_outcome.state.isEmpty()) {
        const QString shown = log(kind == OutputKind::Alert ? "alert: " + line : line);
        // An error in a callback would otherwise leave a broken script running unnoticed.
        if (kind == OutputKind::Error && m_error.isEmpty()) {
            m_error = shown;
            QTimer::singleShot(
                kStopAfterErrorMs, this, [this] { end(automations::kFailed, m_error); });
        }
    }
}

/// Returns the line without the values of Secrets.
QString AutomationHost::log(QString line)
{
    for (const QString &secret : m_masked)
        line.replace(secret, "***");
    m_run.out().line(line);
    m_outcome.output = (m_outcome.output + line + u'\n').right(automations::kMaxOutputLength);
    return line;
}

void AutomationHost::end(const QString &state, const QString &message)
{
    if (!m_outcome.state.isEmpty())
        return;
    m_outcome.state = state;
    m_outcome.message = message.left(automations::kMaxMessageLength);
    if (m_script.isRunning())
        m_script.stop();
    else
        QTimer::singleShot(0, this, &AutomationHost::reportEnd);
}

void AutomationHost::reportEnd()
{
    m_main.cancel();
    m_run.out().line(
        QStringLiteral("Run %1 %2").arg(m_job.run.number).arg(m_outcome.state) +
        (m_outcome.message.isEmpty() ? "" : ": " + m_outcome.message));
    if (!QDir(m_job.checkout).removeRecursively())
        m_run.out().note("Cannot remove " + m_job.checkout);
    if (m_isRefused)
        return m_run.finish();
    m_isReporting = true;
    const auto report = [this] {
        return fromFuture(session::call(m_client, api::kAutomationFinish, m_outcome));
    };
    // The lease's timer ends the attempts.
    retry(std::chrono::milliseconds(500), report).spawn(&m_tasks, [this](const auto &) {
        m_run.finish();
    });
}

Result<void> hostAutomation(Invocation &run)
{
    qputenv("QD_KEYCHAIN", "off");
    QD_TRY_ASSIGN(bytes, readFileBytes(run.values().text("JOB"), kMaxJobBytes));
    QD_TRY_ASSIGN(job, api::fromCbor<Job>(QCborValue::fromCbor(*bytes).toMap()));
    QD_TRY_ASSIGN(credentials, security::Credentials::fromPem(job->certificate, job->key, job->ca));
    if (!job->checkout.endsWith("/automations/" + job->definition.name))
        return fail(code::badInput, "The job has no checkout directory");
    run.keep(std::make_unique<AutomationHost>(run, *job, *credentials));
    return {};
}

} // namespace

QD_COMMAND(412)
Applet automationHostApplet()
{
    Applet applet;
    applet.words = QStringList{"automation-host"};
    applet.summary = "Host one run of an automation (started by the agent).";
    applet.arguments = {{"JOB", "the file that describes the run"}};
    applet.examples = QStringList{"qdctl automation-host job"};
    applet.hidden = true;
    applet.json = false;
    applet.needsCluster = false;
    applet.run = [](Invocation &run) {
        if (const auto started = hostAutomation(run); !started)
            run.fail(started.error());
    };
    return applet;
}

} // namespace qd::cli
