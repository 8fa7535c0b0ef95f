// SPDX-License-Identifier: GPL-3.0-or-later
#include "script_extensions.h"

#include "console/models/common/preferences.h"
#include "script_console.h"
#include "script_library.h"
#include "shared/base/json_text.h"

namespace qd::models {
namespace {

constexpr int kExtensionRetryMs = 15'000;
constexpr int kClusterUnreachableStatus = 3;

} // namespace

ScriptExtensions::ScriptExtensions(ScriptConsole &console)
    : ScriptOutput(&console)
    , m_console(console)
{
    connect(&console, &ScriptConsole::runnerChanged, this, [this] {
        m_extensions.clear();
        // Queued, so that the profile of the new runner is set first.
        QMetaObject::invokeMethod(this, &ScriptExtensions::synchronize, Qt::QueuedConnection);
    });
    connect(console.library(), &ScriptLibrary::refreshed, this, &ScriptExtensions::reloadChanged);
}

QString ScriptExtensions::preferenceKey() const
{
    return QStringLiteral("script/extensions-") + m_profile;
}

void ScriptExtensions::setProfile(const QString &profile)
{
    if (std::exchange(m_hasProfile, true) && profile == m_profile)
        return;
    m_profile = profile;
    m_extensions.clear();
    QMetaObject::invokeMethod(this, &ScriptExtensions::synchronize, Qt::QueuedConnection);
}

ScriptExtensions::Extension *ScriptExtensions::find(const QString &key)
{
    const auto found = m_extensions.find(key);
    return found == m_extensions.end() ? nullptr : &found->second;
}

QVariantList ScriptExtensions::items() const
{
    QVariantList out;
    for (const auto &[key, extension] : m_extensions) {
        QVariantMap item{
            {"key", key},
            {"state", int(extension.state)},
            {"problem", extension.problem},
            {"runningAction", extension.action ? extension.actionTitle : QString()}};
        for (const char *list : {"actions", "views", "rules", "alerts"})
            item.insert(list, extension.status.value(list).toList());
        out.append(item);
    }
    return out;
}

void ScriptExtensions::setEnabled(const QString &key, bool enabled)
{
    QStringList keys = Preferences::instance().value(preferenceKey(), QStringList()).toStringList();
    keys.removeAll(key);
    if (enabled)
        keys.append(key);
    Preferences::instance().setValue(preferenceKey(), keys);
    synchronize();
}

void ScriptExtensions::synchronize()
{
    QStringList keys;
    if (m_hasProfile && m_console.isReady())
        keys = Preferences::instance().value(preferenceKey(), QStringList()).toStringList();
    std::erase_if(m_extensions, [&keys](const auto &entry) { return !keys.contains(entry.first); });
    for (const QString &key : std::as_const(keys)) {
        if (key.isEmpty() || find(key))
            continue;
        Extension *const added = &m_extensions[key];
        added->key = key;
        added->silence.setSingleShot(true);
        added->retry.setSingleShot(true);
        connect(&added->silence, &QTimer::timeout, this, [this, added] {
            report(*added, NotResponding, tr("The extension is not responding."));
        });
        connect(&added->retry, &QTimer::timeout, this, [this, added] { start(*added); });
        start(*added);
    }
    Q_EMIT changed();
}

void ScriptExtensions::reloadChanged()
{
    for (auto &[key, extension] : m_extensions) {
        const auto file = ScriptFile::read(ScriptLibrary::pathOf(key));
        if (file.value_or(ScriptFile()).text != extension.text)
            restart(key);
    }
}

void ScriptExtensions::restart(const QString &key)
{
    if (Extension *const extension = find(key)) {
        extension->reportedProblem.clear();
        start(*extension);
    }
}

void ScriptExtensions::start(Extension &extension)
{
    retireRunner(std::move(extension.monitor), this);
    extension.retry.stop();
    extension.status.remove(QStringLiteral("actions"));
    extension.status.remove(QStringLiteral("views"));
    const auto file = ScriptFile::read(ScriptLibrary::pathOf(extension.key));
    extension.text = file.value_or(ScriptFile()).text;
    if (!file)
        return report(extension, Failed, file.error().text());
    extension.monitor = m_console.newRunner();
    if (!extension.monitor)
        return report(extension, Failed, tr("Extensions need a connection to a real cluster."));
    ScriptRunner *const runner = extension.monitor.get();
    connect(
        runner, &ScriptRunner::output, this,
        [this, &extension](const QString &line, auto kind) { take(extension, line, kind); });
    connect(runner, &ScriptRunner::finished, this, [this, &extension](int status) {
        if (status == kClusterUnreachableStatus)
            extension.retry.start(kExtensionRetryMs);
        const QString exited = tr("The extension exited with status %1.").arg(status);
        const bool isExplained = extension.state != NotResponding && !extension.problem.isEmpty();
        report(extension, Failed, isExplained ? extension.problem : exited);
    });
    extension.state = Starting;
    extension.problem.clear();
    extension.silence.start(m_silenceMs);
    Q_EMIT changed();
    launch(*runner, extension, QStringLiteral("{}"), true);
}

void ScriptExtensions::launch(
    ScriptRunner &runner, const Extension &extension, const QString &request, bool readOnly)
{
    ScriptRunner::Options options;
    options.readOnly = readOnly;
    options.extension = request;
    if (extension.key.endsWith(u".mjs"))
        options.modulePath = ScriptLibrary::pathOf(extension.key);
    options.directory = ScriptLibrary::importDirectoryOf(extension.key);
    runner.setOptions(options);
    runner.start(extension.text, extension.key);
}

void ScriptExtensions::log(const Extension &extension, const QString &line, ScriptRunner::Kind kind)
{
    using Kind = ScriptRunner::Kind;
    const bool namesFile = kind == Kind::Trace || line.startsWith(extension.key + u':');
    append(namesFile ? line : extension.key + QStringLiteral(": ") + line, kind);
    if (kind == Kind::Alert)
        Q_EMIT m_console.alerted(extension.key, line);
}

void ScriptExtensions::take(Extension &extension, const QString &line, ScriptRunner::Kind kind)
{
    if (kind == ScriptRunner::Kind::Message)
        return takeMessage(extension, line);
    log(extension, line, kind);
    if (kind == ScriptRunner::Kind::Error &&
        (extension.problem.isEmpty() || extension.state == NotResponding))
        report(extension, extension.state == Starting ? Starting : Running, line);
}

void ScriptExtensions::takeMessage(Extension &extension, const QString &json)
{
    const QVariantMap message = QJsonDocument::fromJson(json.toUtf8()).object().toVariantMap();
    if (message.contains(QStringLiteral("alert"))) {
        QVariantMap alert = message.value("alert").toMap();
        alert.insert(QStringLiteral("extension"), extension.key);
        Q_EMIT alertChanged(alert, message.value("firing").toBool());
        return;
    }
    extension.silence.start(m_silenceMs);
    if (extension.state == Running && extension.status == message)
        return;
    if (extension.state == NotResponding)
        extension.problem.clear();
    if (extension.problem.isEmpty())
        extension.reportedProblem.clear();
    extension.state = Running;
    extension.status = message;
    Q_EMIT changed();
}

void ScriptExtensions::report(Extension &extension, State state, const QString &problem)
{
    if (state == Failed)
        extension.silence.stop();
    extension.state = state;
    extension.problem = problem;
    Q_EMIT changed();
    if (std::exchange(extension.reportedProblem, problem) != problem)
        Q_EMIT broke(extension.key, problem);
}

void ScriptExtensions::runAction(
    const QString &key, const QString &title, const QVariantMap &selection)
{
    Extension *const extension = find(key);
    QVariantMap declared;
    for (const QVariant &action :
         extension ? extension->status["actions"].toList() : QVariantList())
        declared = action.toMap().value("title") == title ? action.toMap() : declared;
    const bool changes = declared.value("changes").toBool();
    const QJsonObject fields{
        {"action", title}, {"selection", QJsonObject::fromVariantMap(selection)}};
    const QByteArray request = compactJson(fields);
    auto runner = m_console.newRunner();
    QString refusal;
    if (!extension || declared.isEmpty() || !runner)
        refusal = tr("Its extension is not running.");
    else if (changes && m_console.isReadOnly())
        refusal = tr("The action makes changes, and the session is read-only.");
    else if (extension->action)
        refusal = tr("\"%1\" is still running.").arg(extension->actionTitle);
    else if (request.size() > kMaxRequestBytes)
        refusal = tr("The selection is larger than 100 KiB. Select fewer rows.");
    if (!extension || !refusal.isEmpty()) {
        Q_EMIT failed(tr("Cannot run \"%1\"").arg(title), refusal);
        return;
    }
    connect(
        runner.get(), &ScriptRunner::output, this,
        [this, extension](const QString &line, auto kind) {
            log(*extension, line, kind);
            const bool isError = kind == ScriptRunner::Kind::Error;
            if (!extension->actionFailed && (isError || kind == ScriptRunner::Kind::Print))
                extension->actionResult = line;
            extension->actionFailed = extension->actionFailed || isError;
        });
    connect(runner.get(), &ScriptRunner::finished, this, [this, extension](int status) {
        finishAction(*extension, status);
    });
    extension->action = std::move(runner);
    extension->actionTitle = title;
    extension->actionResult.clear();
    extension->actionFailed = false;
    Q_EMIT changed();
    launch(*extension->action, *extension, QString::fromUtf8(request), !changes);
}

void ScriptExtensions::finishAction(Extension &extension, int status)
{
    retireRunner(std::move(extension.action), this);
    const QString title = extension.actionTitle;
    const QString result = extension.actionResult;
    if (status != 0 || extension.actionFailed)
        Q_EMIT failed(
            tr("\"%1\" failed").arg(title),
            result.isEmpty() ? tr("It exited with status %1.").arg(status) : result);
    else
        Q_EMIT done(result.isEmpty() ? tr("\"%1\" finished").arg(title) : result);
    Q_EMIT changed();
}

void ScriptExtensions::stopAction(const QString &key)
{
    if (const Extension *const extension = find(key); extension && extension->action)
        extension->action->stop();
}

} // namespace qd::models
