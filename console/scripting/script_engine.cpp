// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/scripting/script_engine.h"

#include "console/client/session/error_text.h"
#include "console/scripting/lowering.h"
#include "console/scripting/repl_input.h"
#include "console/scripting/script_bridge.h"
#include "console/scripting/script_runtime.h"
#include "console/scripting/script_system.h"
#include "shared/base/clock.h"

#include <QCoreApplication>
#include <QFile>
#include <QRegularExpression>
#include <QUrl>

namespace qd::scripting {

namespace {

/// A promise's next step takes the engine no more than this many.
constexpr int kQuietRounds = 4;

constexpr qsizetype kMaxTraceFrames = 20;

QStringList builtInFiles(const ScriptOptions &options)
{
    QStringList files{"standard_library.js", "bundle_fixes.js", "runtime.js",
                      "recent_library.js",   "encodings.js",    "url.js",
                      "argument_checks.js",  "formatting.js",   "system_calls.js",
                      "promise_calls.js",    "kube_calls.js",   "kv_calls.js",
                      "fleet_calls.js",      "admin_calls.js",  "extensions.js"};
    if (options.dryRun)
        files.append("dry_run.js");
    files << "prelude.js"
          << "async_library.js"
          << "fetch.js";
    if (options.mode == ScriptMode::Repl)
        files.append("repl_support.js");
    return files;
}

struct StackFrame {
    QString function;
    QString file;
    int line = 0;
};

QList<StackFrame> parseFrames(const QStringList &lines, bool isOfError)
{
    static const QRegularExpression ofError(
        QStringLiteral("^(?<function>[^@]*)@(?<file>.*):(?<line>-?\\d+)$"));
    static const QRegularExpression ofThrow(
        QStringLiteral("^(?<function>[^:]*):(?<line>-?\\d+):-?\\d+:(?<file>.*)$"));
    QList<StackFrame> frames;
    for (const QString &line : lines) {
        const auto match = (isOfError ? ofError : ofThrow).match(line);
        if (match.hasMatch() && !match.captured(u"file").startsWith(u"qrc:"))
            frames.append(
                {match.captured(u"function"), match.captured(u"file"),
                 match.captured(u"line").toInt()});
    }
    return frames;
}

/// The frames in the script's own files, innermost first. `stack` is the engine's trace of a throw,
/// which is all there is for a value that is not an Error.
QList<StackFrame> scriptFrames(const QJSValue &error, const QStringList &stack)
{
    return error.isError()
               ? parseFrames(error.property(QStringLiteral("stack")).toString().split(u'\n'), true)
               : parseFrames(stack, false);
}

QString formatFrames(const QList<StackFrame> &frames)
{
    QStringList lines;
    for (const StackFrame &frame : frames)
        lines.append(frame.function + u'@' + frame.file + u':' + QString::number(frame.line));
    return lines.join(u'\n');
}

/// Whether a module was rejected before any of it ran.
bool isLoadError(const QJSValue &error)
{
    return error.isError() && std::ranges::all_of(scriptFrames(error, {}), [](const auto &frame) {
               return frame.function.isEmpty();
           });
}

} // namespace

ScriptEngine::ScriptEngine(
    session::Client &client, Turn &turn, const QStringList &arguments, const ScriptOptions &options)
    : m_turn(turn)
    , m_bridge(std::make_unique<ScriptBridge>(*this, client))
    , m_runtime(std::make_unique<ScriptRuntime>(*this))
    , m_system(std::make_unique<ScriptSystem>(*this, options.permissions))
    , m_options(options)
{
    loadPrelude(arguments);
}

ScriptEngine::~ScriptEngine() = default;

bool ScriptEngine::loadPrelude(const QStringList &arguments)
{
    const auto expose = [this](const QString &name, QObject *object) {
        QJSEngine::setObjectOwnership(object, QJSEngine::CppOwnership);
        m_engine.globalObject().setProperty(name, m_engine.newQObject(object));
    };
    expose(QStringLiteral("__host"), m_bridge.get());
    expose(QStringLiteral("__native"), m_runtime.get());
    expose(QStringLiteral("__system"), m_system.get());
    m_engine.globalObject().setProperty(QStringLiteral("args"), m_engine.toScriptValue(arguments));
    const QStringList files = builtInFiles(m_options);
    for (const QString &name : files) {
        QFile file(QStringLiteral(":/quarterdeck/") + name);
        if (!file.open(QIODevice::ReadOnly))
            return false;
        const QJSValue loaded =
            m_engine.evaluate(QString::fromUtf8(file.readAll()), file.fileName());
        if (loaded.isError()) {
            report(loaded, {});
            return false;
        }
    }
    return true;
}

void ScriptEngine::run(const QString &text, const QString &fileName)
{
    m_fileName = fileName;
    if (m_options.mode == ScriptMode::Repl) {
        Q_EMIT ready();
        return;
    }
    m_started = true;
    const Source source{text, fileName, m_options.directory};
    bool needsEsbuild = false;
    if (isBundle(text)) {
        runBundle(text);
    } else if (m_options.mode == ScriptMode::Module) {
        if ((isModern(source) && hasEsbuild()) || !runModule())
            runBundle(lowerScript(source));
    } else {
        needsEsbuild = syntaxErrorOf(m_engine, text).isError() || isModern(source);
        if (needsEsbuild && hasEsbuild())
            runBundle(lowerScript(source));
        else
            enter([&](QStringList *stack) { return m_engine.evaluate(text, fileName, 1, stack); });
    }
    if (m_status != 0 && !m_finished) {
        if (needsEsbuild && !hasEsbuild())
            say(esbuildHint(), OutputKind::Error);
        finish(m_status);
        return;
    }
    endWhenIdle();
}

bool ScriptEngine::runModule()
{
    bool isRejected = false;
    const bool canLower = hasEsbuild();
    enter([&](QStringList *stack) {
        const QJSValue result = importModule(stack);
        isRejected = stack->isEmpty() && isLoadError(result);
        return isRejected && canLower ? QJSValue() : result;
    });
    if (isRejected && !canLower)
        say(esbuildHint(), OutputKind::Error);
    return !(isRejected && canLower);
}

void ScriptEngine::runBundle(const Result<QString> &bundle)
{
    if (!bundle) {
        m_status = 1;
        say(bundle.error().text(), OutputKind::Error);
        return;
    }
    m_isLowered = true;
    enter([&](QStringList *stack) {
        const QJSValue added = callRuntime(QStringLiteral("addBundle"), {*bundle});
        if (added.isError())
            return added;
        return m_engine.evaluate(
            added.property(QStringLiteral("code")).toString(),
            added.property(QStringLiteral("name")).toString(), 1, stack);
    });
}

void ScriptEngine::endMain(bool hasFailed, const QJSValue &value)
{
    m_awaitedMain = 0;
    if (hasFailed)
        report(value, {QString()});
    if (hasFailed && m_options.mode != ScriptMode::Repl) {
        finish(1);
        m_engine.setInterrupted(true); // as after exit()
    } else if (!hasFailed && m_options.mode == ScriptMode::Repl) {
        enter([&](QStringList *) { return callRepl(QStringLiteral("show"), {value}); });
    }
    checkIdleLater();
}

QJSValue ScriptEngine::callRuntime(const QString &function, const QJSValueList &arguments)
{
    return m_engine.globalObject()
        .property(QStringLiteral("__runtime"))
        .property(function)
        .call(arguments);
}

QJSValue ScriptEngine::importModule(QStringList *stack)
{
    QJSValue result = m_engine.importModule(m_fileName);
    // An exception of the module's body is left pending instead of being returned.
    if (!m_engine.hasError())
        return result;
    stack->append(QString()); // marks the value as thrown
    return m_engine.catchError();
}

QJSValue ScriptEngine::callRepl(const QString &function, const QJSValueList &arguments)
{
    return m_engine.globalObject()
        .property(QStringLiteral("__repl"))
        .property(function)
        .call(arguments);
}

void ScriptEngine::evaluate(const QString &input)
{
    const Source source{input, m_fileName, m_options.directory};
    const bool isObject = input.trimmed().startsWith(u'{') &&
                          callRepl(QStringLiteral("isExpression"), {input}).toBool();
    const bool needsEsbuild =
        isModern(source) || (!isObject && syntaxErrorOf(m_engine, input).isError());
    m_hasInput = true;
    if (needsEsbuild && hasEsbuild()) {
        runBundle(lowerReplInput(source));
    } else {
        enter([&](QStringList *stack) {
            const QString code = isObject ? u'(' + input + u')' : declarationPrefix(input) + input;
            const QJSValue result = m_engine.evaluate(code, m_fileName, 1, stack);
            const bool failed = result.isError() || !stack->isEmpty();
            return failed ? result : callRepl(QStringLiteral("show"), {result});
        });
        if (needsEsbuild && !m_finished)
            say(esbuildHint(), OutputKind::Trace);
    }
    if (m_awaitedMain == 0)
        finishInput();
    else
        endWhenIdle();
}

void ScriptEngine::finishInput()
{
    m_hasInput = false;
    enter([&](QStringList *) { return callRepl(QStringLiteral("settle")); });
    if (!m_finished)
        settlePromises();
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
    m_engine.setInterrupted(true);
    m_interrupted.store(true);
    if (m_options.mode != ScriptMode::Repl)
        return;
    // For an idle REPL, in which no running code notices the interrupt.
    QMetaObject::invokeMethod(
        this,
        [this] {
            if (m_settling)
                return;
            if (m_awaitedMain != 0 && isInterrupted())
                reportInterrupt();
            resume();
            endWhenIdle();
        },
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
    m_turn.startedMs.store(0);
    const std::optional<bool> isGranted = answer->take(m_interrupted);
    m_turn.startedMs.store(SystemClock().monotonicMs());
    return isGranted;
}

void ScriptEngine::answerPermission(const QString &kind, const QString &subject, bool isGranted)
{
    const std::lock_guard lock(m_interruptMutex);
    if (m_answer && m_question == QStringList{kind, subject})
        std::exchange(m_answer, nullptr)->give(isGranted);
}

QJSValue ScriptEngine::errorObject(const Error &error)
{
    QJSValue object = m_engine.newErrorObject(QJSValue::GenericError, session::errorText(error));
    object.setProperty(QStringLiteral("code"), error.code);
    return object;
}

void ScriptEngine::raise(const Error &error)
{
    m_engine.throwError(errorObject(error));
}

bool ScriptEngine::isInterrupted()
{
    const std::lock_guard lock(m_interruptMutex);
    return m_interrupted.load();
}

void ScriptEngine::reportInterrupt()
{
    say(m_interruptReason, OutputKind::Error);
    m_status = 1;
    if (m_options.mode == ScriptMode::Repl)
        resume();
    else
        finish(1);
}

void ScriptEngine::resume()
{
    const std::lock_guard lock(m_interruptMutex);
    if (!m_interrupted.load() || m_finished)
        return;
    m_engine.setInterrupted(false);
    m_interrupted.store(false);
    if (m_engine.hasError())
        m_engine.catchError();
    m_bridge->cancelAll();
    m_runtime->cancelAll();
    m_system->cancelAll();
    m_awaitedMain = 0;
    checkIdleLater();
}

void ScriptEngine::callBack(const QJSValue &function, const QJSValueList &arguments)
{
    enter([&](QStringList *) { return function.call(arguments); });
    endWhenIdle();
}

void ScriptEngine::enter(const std::function<QJSValue(QStringList *)> &code)
{
    if (m_finished)
        return;
    const SystemClock clock;
    if (m_depth++ == 0)
        m_turn.startedMs.store(clock.monotonicMs());
    QStringList stack;
    const QJSValue result = code(&stack);
    if (--m_depth == 0)
        m_turn.startedMs.store(0);
    if (isInterrupted()) {
        reportInterrupt();
        return;
    }
    if (result.isError() || !stack.isEmpty())
        report(result, stack);
}

void ScriptEngine::report(const QJSValue &error, const QStringList &stack)
{
    if (m_finished)
        return;
    // An error of the host is thrown inside the prelude: name the script's own line instead.
    QList<StackFrame> frames = scriptFrames(error, stack);
    if (m_isLowered) {
        const QJSValue mapped = callRuntime(QStringLiteral("mapStack"), {formatFrames(frames)});
        frames = parseFrames(mapped.toString().split(u'\n'), true);
    }
    const auto location = [this](const QString &file, int line) {
        return QStringLiteral("%1:%2").arg(shownFile(file), QString::number(line));
    };
    QString place;
    if (!frames.isEmpty())
        place = location(frames.first().file, frames.first().line) + QStringLiteral(": ");
    else if (
        !m_isLowered && error.isError() && error.property(QStringLiteral("fileName")).isString())
        place = location(
                    error.property(QStringLiteral("fileName")).toString(),
                    error.property(QStringLiteral("lineNumber")).toInt()) +
                QStringLiteral(": ");
    else if (error.isError() || !stack.isEmpty())
        place = m_fileName + QStringLiteral(": ");
    m_status = 1;
    say(place + error.toString(), OutputKind::Error);
    if (m_isLowered && error.toString() == u"TypeError: Type error") // all that the engine says
        say(QStringLiteral("    (results of calls are frozen; to change one, copy it with "
                           "structuredClone)"),
            OutputKind::Trace);
    if (frames.size() < 2)
        return;
    for (const StackFrame &frame : frames.mid(0, kMaxTraceFrames)) {
        const QString at = location(frame.file, qAbs(frame.line)); // negative in a tail call
        const bool isNamed = !frame.function.isEmpty() && !frame.function.startsWith(u'%');
        say(isNamed ? QStringLiteral("    at %1 (%2)").arg(frame.function, at)
                    : QStringLiteral("    at ") + at,
            OutputKind::Trace);
    }
    if (frames.size() > kMaxTraceFrames)
        say(QStringLiteral("    ... %1 more").arg(frames.size() - kMaxTraceFrames),
            OutputKind::Trace);
}

/// The engine makes an address of a file's name: the name as it was given.
QString ScriptEngine::shownFile(QString file) const
{
    for (const QLatin1String scheme : {QLatin1String("file://"), QLatin1String("file:")}) {
        if (file.startsWith(scheme)) {
            file = QUrl::fromPercentEncoding(file.mid(scheme.size()).toUtf8());
            break;
        }
    }
    return file.isEmpty() ? m_fileName : file;
}

void ScriptEngine::say(const QString &line, OutputKind kind)
{
    m_turn.room.acquire();
    Q_EMIT output(line, kind);
}

bool ScriptEngine::isIdle() const
{
    return m_started && !m_finished && m_depth == 0 && !hasPendingWork();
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
    // A REPL is not idle before its input ends, but its promise reactions need the time limit too.
    const bool isAtPrompt = m_options.mode == ScriptMode::Repl && m_depth == 0 && !m_finished;
    if (m_settling || !(isIdle() || isAtPrompt))
        return;
    settlePromises();
    if (m_awaitedMain != 0 && !m_finished && !hasPendingWork()) {
        m_awaitedMain = 0;
        m_status = 1;
        say(m_fileName +
                QStringLiteral(": Error: await waits for a promise that nothing can settle"),
            OutputKind::Error);
    }
    if (m_hasInput && m_awaitedMain == 0)
        finishInput();
    if (isIdle())
        finish(m_status);
}

/// What kept or broken promises still owe to those who asked waits in the thread's queue, and
/// whoever is told may make further ones: until nobody has been told for a few rounds.
void ScriptEngine::settlePromises()
{
    m_settling = true;
    const SystemClock clock;
    qint64 begun = clock.monotonicMs();
    for (int quiet = 0; quiet < kQuietRounds && !m_interrupted.load() && !m_finished; ++quiet) {
        m_turn.startedMs.store(begun);
        QCoreApplication::sendPostedEvents();
        begun = qMax(begun, m_turn.startedMs.load()); // a reaction may have waited
        if (m_bridge->takeStirred())
            quiet = -1;
    }
    m_turn.startedMs.store(0);
    m_settling = false;
    if (isInterrupted() && !m_finished)
        reportInterrupt();
}

/// The engine runs promise reactions from the event loop, outside enter(). An unbroken chain of
/// them counts as one turn.
void ScriptEngine::beginReaction()
{
    if (m_depth > 0 || m_settling)
        return;
    if (m_turn.startedMs.load() == 0)
        m_turn.startedMs.store(SystemClock().monotonicMs());
    if (std::exchange(m_reactionRounds, kQuietRounds) == 0)
        QMetaObject::invokeMethod(this, &ScriptEngine::endReactions, Qt::QueuedConnection);
}

void ScriptEngine::endReactions()
{
    if (m_settling || m_finished) {
        m_reactionRounds = 0;
        return;
    }
    if (!isInterrupted() && --m_reactionRounds > 0) {
        QMetaObject::invokeMethod(this, &ScriptEngine::endReactions, Qt::QueuedConnection);
        return;
    }
    m_reactionRounds = 0;
    m_turn.startedMs.store(0);
    if (isInterrupted())
        reportInterrupt();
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
