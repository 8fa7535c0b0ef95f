// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/scripting/script_runtime.h"

#include "console/scripting/script_engine.h"
#include "shared/base/host_port.h"
#include "shared/base/random.h"

#include <QTimerEvent>
#include <QUrl>

namespace qd::scripting {

int ScriptRuntime::startTimer(int milliseconds, bool repeats, bool keepsAlive, const QJSValue &run)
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
    m_engine.settlePromises(); // their reactions come first, and may stop this timer
    if (!m_timerIds.contains(timer.id))
        return m_engine.endWhenIdle();
    if (!timer.repeats)
        stopTimer(timer.id);
    m_engine.callBack(timer.run, {});
}

int ScriptRuntime::beginMain()
{
    m_engine.m_awaitedMain = m_nextId++;
    return m_engine.m_awaitedMain;
}

void ScriptRuntime::endMain(int id, bool hasFailed, const QJSValue &value)
{
    if (id == m_engine.m_awaitedMain)
        m_engine.endMain(hasFailed, value);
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

QByteArray ScriptRuntime::fromBase64(const QByteArray &text)
{
    return QByteArray::fromBase64(text);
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
