// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/scripting/host/script_runtime.h"

#include "console/scripting/bundle.h"
#include "console/scripting/host/script_engine.h"
#include "console/scripting/repl_input.h"
#include "shared/base/host_port.h"
#include "shared/base/random.h"

#include <QTimerEvent>
#include <QUrl>

namespace qd::scripting {

int ScriptRuntime::startTimer(int milliseconds, bool repeats, bool keepsAlive, const JsValue &run)
{
    const int id = m_nextId++;
    const int native = QObject::startTimer(qMax(1, milliseconds), Qt::PreciseTimer);
    m_timers.insert(native, {id, repeats, run});
    m_timerIds.insert(id, native);
    if (keepsAlive)
        m_keepingAlive.insert(id);
    return id;
}

void ScriptRuntime::stopTimer(int id)
{
    const int native = m_timerIds.take(id);
    if (m_timers.remove(native))
        killTimer(native);
    if (m_keepingAlive.remove(id))
        m_engine.checkIdleLater();
}

void ScriptRuntime::cancelAll()
{
    for (const int id : m_timerIds.keys())
        stopTimer(id);
}

void ScriptRuntime::timerEvent(QTimerEvent *event)
{
    const Timer timer = m_timers.value(event->timerId());
    if (!timer.repeats)
        stopTimer(timer.id);
    m_engine.callBack(timer.run, {});
}

int ScriptRuntime::beginMain()
{
    m_engine.m_awaitedMain = m_nextId++;
    return m_engine.m_awaitedMain;
}

void ScriptRuntime::endMain(int id, bool hasFailed, const JsValue &value)
{
    if (id == m_engine.m_awaitedMain)
        m_engine.endMain(hasFailed, value);
}

JsValue ScriptRuntime::evaluate(const QString &code, const QString &fileName)
{
    const Completion result = m_engine.m_js.evaluate(code, fileName);
    if (result.isThrown)
        m_engine.m_js.raise(result.value);
    return result.value;
}

JsValue ScriptRuntime::syntaxError(const QString &code, const QString &fileName)
{
    return m_engine.m_js.checkSyntax(code, fileName).value;
}

QString ScriptRuntime::translate(const QString &text, bool bundles)
{
    const Source source{text, m_engine.m_fileName, m_engine.m_options.directory};
    const auto code =
        m_engine.waitFor([&] { return bundles ? bundleSource(source) : stripTypes(source); });
    if (!code)
        m_engine.raise(code.error());
    return code.value_or(QString());
}

QString ScriptRuntime::declarationPrefix(const QString &text)
{
    return scripting::declarationPrefix(text);
}

bool ScriptRuntime::hasKeyword(const QString &text, const QString &word)
{
    return containsWord(text, word);
}

QByteArray ScriptRuntime::encodeText(const QString &text, bool asLatin1)
{
    return asLatin1 ? text.toLatin1() : text.toUtf8();
}

QString ScriptRuntime::decodeText(const QByteArray &bytes, bool asLatin1)
{
    // The overloads for QByteArray stop at a null byte, and fromUtf8() drops a leading mark.
    if (asLatin1)
        return QString::fromLatin1(QByteArrayView(bytes));
    const QString text = QString::fromUtf8(QByteArrayView(bytes));
    return bytes.startsWith("\xEF\xBB\xBF") ? QChar(QChar::ByteOrderMark) + text : text;
}

QString ScriptRuntime::normalizeHost(const QString &host)
{
    QUrl url;
    url.setHost(host);
    return url.isValid() ? formatHost(url.host(QUrl::FullyEncoded)) : QString();
}

QByteArray ScriptRuntime::randomBytes(int count)
{
    return SystemRandom::bytes(qBound(0, count, 1 << 16));
}

} // namespace qd::scripting
