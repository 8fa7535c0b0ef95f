// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/scripting/host/script_engine.h"

#include "console/client/session/error_text.h"
#include "console/scripting/bundle.h"
#include "console/scripting/host/script_bridge.h"
#include "console/scripting/host/script_runtime.h"
#include "console/scripting/host/script_system.h"
#include "shared/base/clock.h"

#include <QFile>

namespace qd::scripting {
namespace {

/// The built-in files keep their own references to these, because a script may redeclare them.
constexpr QLatin1String kCapturedGlobals(
    "const {Array, Boolean, Date, Error, JSON, Map, Math, Number, Object, Promise, RangeError, "
    "Reflect, RegExp, Set, String, Symbol, SyntaxError, TypeError, Uint8Array, isNaN} = this;");
constexpr QLatin1String kCapturedCalls("const {cluster, delay, formatTime, task} = this;");

QStringList builtInFiles(const ScriptOptions &options)
{
    QStringList files{"runtime",         "web_library", "encodings",    "url",
                      "argument_checks", "formatting",  "system_calls", "promise_calls",
                      "kube_calls",      "kv_calls",    "fleet_calls",  "admin_calls",
                      "workflow_calls",  "extensions",  "dates"};
    files.insert(1, "quickjs_additions"); // only a build with that engine has it
    files.append({"handles", "node_handles", "app_handles", "data_handles", "health_handles"});
    if (options.dryRun)
        files.append({"dry_run_checks", "dry_run"});
    files.append({"prelude", "async_library", "fetch"});
    if (options.mode == ScriptMode::Repl)
        files.append("repl_support");
    return files;
}

} // namespace

ScriptEngine::ScriptEngine(
    session::Client &client, Turn &turn, const QStringList &arguments, const ScriptOptions &options,
    int memoryMiB)
    : m_js(memoryMiB, [this] { return mustStop(); })
    , m_turn(turn)
    , m_bridge(std::make_unique<ScriptBridge>(*this, client))
    , m_runtime(std::make_unique<ScriptRuntime>(*this))
    , m_system(std::make_unique<ScriptSystem>(*this, options.permissions))
    , m_options(options)
    , m_arguments(arguments)
{
}

ScriptEngine::~ScriptEngine() = default;

void ScriptEngine::loadBuiltIns()
{
    m_js.expose("__host", *m_bridge);
    m_js.expose("__native", *m_runtime);
    m_js.expose("__system", *m_system);
    QString code = u'{' + kCapturedGlobals;
    for (const QString &name : builtInFiles(m_options)) {
        QFile file(":/quarterdeck/" + name + ".js");
        if (file.open(QIODevice::ReadOnly))
            code += QString::fromUtf8(file.readAll());
    }
    code += kCapturedCalls;
    if (const Completion loaded = m_js.evaluate(code + u'}', "qrc:/built-in"); loaded.isThrown) {
        report(loaded.value);
        return finish(1);
    }
    callBuiltIn("__runtime.start", {m_arguments});
    if (!m_js.onUnhandledRejection(m_js.evaluate("__runtime.onUnhandledRejection").value))
        say("This JavaScriptCore cannot report unhandled rejections; upgrade quarterdeck-cli",
            OutputKind::Alert);
}

void ScriptEngine::run(const QString &text, const QString &fileName)
{
    loadBuiltIns();
    m_fileName = fileName;
    if (m_options.mode == ScriptMode::Repl) {
        Q_EMIT ready();
        return;
    }
    m_started = true;
    enter([&] {
        const Completion ran = runSource({runnableText(text), fileName, m_options.directory});
        if (ran.isThrown && !m_interrupted.load())
            endMain(true, ran.value);
        return Completion();
    });
}

Completion ScriptEngine::runSource(const Source &source)
{
    if (isBundle(source.text))
        return callBuiltIn("__runtime.runBundle", {source.text});
    if (const Bundling bundling = bundlingOf(source); bundling != Bundling::None) {
        const auto bundle = waitFor([&] { return bundleSource(source); });
        if (bundle)
            return callBuiltIn("__runtime.runBundle", {*bundle});
        if (bundling == Bundling::Required) {
            say(bundle.error().text(), OutputKind::Error);
            finish(1);
            return {};
        }
    }
    const bool isModule = m_options.mode == ScriptMode::Module || source.name.endsWith(u".mjs");
    const QString wrapped = kMainHead + source.text + "\n});";
    const auto parses = [this](const QString &code) {
        return !m_js.checkSyntax(code, {}).isThrown;
    };
    // A top level with `await` or `return` parses only as the body of a function.
    if (isModule || hasAmbiguousAwait(source.text) ||
        (!parses(source.text) && (source.text.contains(u"await") || parses(wrapped))))
        return callBuiltIn("__runtime.evaluate", {wrapped, source.name});
    callBuiltIn("__runtime.yieldNames", {source.text});
    return callBuiltIn("__runtime.evaluate", {source.text, source.name});
}

void ScriptEngine::endMain(bool hasFailed, const JsValue &value)
{
    m_awaitedMain = 0;
    if (!hasFailed)
        return;
    report(value, true);
    if (m_options.mode != ScriptMode::Repl)
        finish(1);
}

Completion ScriptEngine::callBuiltIn(const QString &function, const QVariantList &arguments)
{
    return m_js.call(m_js.evaluate(function).value, arguments);
}

void ScriptEngine::evaluate(const QString &input)
{
    m_hasInput = true;
    enter([&] { return callBuiltIn("__repl.evaluate", {input, m_fileName}); });
}

void ScriptEngine::finishInput()
{
    m_hasInput = false;
    enter([&] { return callBuiltIn("__repl.settle"); });
    if (!m_finished)
        Q_EMIT ready();
}

void ScriptEngine::endInput()
{
    m_started = true;
    endWhenIdle();
}

void ScriptEngine::interrupt(const QString &reason)
{
    const std::lock_guard lock(m_interruptMutex);
    if (m_interrupted.load())
        return; // the script's thread may be reading the reason
    // Two threads: the reason is written before the flag that publishes it.
    m_interruptReason = reason;
    m_interrupted.store(true);
    // For an idle script, in which no running code notices the interrupt.
    QMetaObject::invokeMethod(
        this, [this] { handleInterrupt(m_awaitedMain != 0 || m_options.mode != ScriptMode::Repl); },
        Qt::QueuedConnection);
}

std::optional<bool> ScriptEngine::askPermission(const QString &kind, const QString &subject)
{
    const auto answer = std::make_shared<Handover<bool>>();
    {
        const std::lock_guard lock(m_interruptMutex);
        m_question = QStringList{kind, subject};
        m_answer = answer;
    }
    Q_EMIT permissionWanted(kind, subject);
    return waitFor([&] { return answer->take(m_interrupted); });
}

void ScriptEngine::answerPermission(const QString &kind, const QString &subject, bool isGranted)
{
    const std::lock_guard lock(m_interruptMutex);
    if (m_answer && m_question == QStringList{kind, subject})
        std::exchange(m_answer, nullptr)->give(isGranted);
}

QVariant ScriptEngine::errorObject(const Error &error)
{
    return QVariant::fromValue(m_js.makeError(session::errorText(error), error.code));
}

void ScriptEngine::raise(const Error &error)
{
    m_js.raise(errorObject(error).value<JsValue>());
}

void ScriptEngine::handleInterrupt(bool isReported)
{
    if (!m_interrupted.load() || m_finished)
        return;
    if (isReported) {
        say(m_interruptReason, OutputKind::Error);
        m_status = 1;
    }
    if (m_options.mode != ScriptMode::Repl)
        return finish(1);
    m_interrupted.store(false);
    m_bridge->cancelAll();
    m_runtime->cancelAll();
    m_system->cancelAll();
    m_awaitedMain = 0;
    checkIdleLater();
}

void ScriptEngine::startClock()
{
    m_turn.startedMs.store(SystemClock().monotonicMs());
}

bool ScriptEngine::mustStop()
{
    // The engine starts a few callbacks itself, such as those of a FinalizationRegistry.
    if (m_turn.startedMs.load() == 0 && !m_fileName.isEmpty()) {
        startClock();
        QMetaObject::invokeMethod(
            this, [this] { callBack({}); }, Qt::QueuedConnection);
    }
    return m_finished || m_interrupted.load();
}

void ScriptEngine::callBack(const JsValue &function, const QVariantList &arguments)
{
    enter([&] { return m_js.call(function, arguments); });
}

void ScriptEngine::enter(const std::function<Completion()> &code)
{
    if (m_finished)
        return;
    startClock();
    m_js.runTurn([&] {
        if (const Completion result = code(); result.isThrown)
            report(result.value);
    });
    m_turn.startedMs.store(0);
    handleInterrupt(true);
    checkIdleLater();
}

void ScriptEngine::report(const JsValue &error, bool isOfMain)
{
    if (mustStop())
        return;
    const QVariantList arguments{QVariant::fromValue(error), m_fileName, isOfMain};
    const QStringList lines = m_js.toStrings(callBuiltIn("__runtime.describe", arguments).value);
    m_status = 1;
    say(lines.value(0, m_fileName + ": an exception that cannot be printed"), OutputKind::Error);
    for (const QString &line : lines.mid(1))
        say(line, OutputKind::Trace);
}

void ScriptEngine::say(const QString &line, OutputKind kind)
{
    m_turn.room.acquire();
    Q_EMIT output(line, kind);
}

bool ScriptEngine::hasPendingWork() const
{
    return !m_bridge->isIdle() || !m_runtime->isIdle() || !m_system->isIdle();
}

void ScriptEngine::checkIdleLater()
{
    QMetaObject::invokeMethod(this, &ScriptEngine::endWhenIdle, Qt::QueuedConnection);
}

void ScriptEngine::endWhenIdle()
{
    if (m_awaitedMain != 0 && !m_finished && !hasPendingWork()) {
        m_awaitedMain = 0;
        m_status = 1;
        say(m_fileName +
                QStringLiteral(": Error: await waits for a promise that nothing can settle"),
            OutputKind::Error);
    }
    if (m_hasInput && m_awaitedMain == 0)
        finishInput();
    if (m_started && !hasPendingWork())
        finish(m_status);
}

void ScriptEngine::finish(int status)
{
    if (m_finished)
        return;
    m_finished = true;
    m_status = status;
    Q_EMIT finished(status);
}

} // namespace qd::scripting
