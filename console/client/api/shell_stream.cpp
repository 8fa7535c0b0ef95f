// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/api/shell_stream.h"

#include "console/client/session/calls.h"
#include "shared/formats/codec/codec.h"

#include <QDataStream>
#include <QJsonObject>

namespace qd::session {

int shellStatus(const UnitRunNews &last)
{
    const bool isSignal = last.result == u"signal" || last.result == u"core-dump";
    return last.status + (isSignal ? 128 : 0);
}

ShellStream::ShellStream(Client &client, const QString &nodeId, const api::NodeShell &request)
    : JsonLineStream(openStream(client, api::kNodeShell, request, {.node = nodeId}))
{
}

void ShellStream::write(const QByteArray &input)
{
    m_input += input;
    flush();
}

void ShellStream::resize(int columns, int rows)
{
    m_resizeFrame.clear();
    QDataStream(&m_resizeFrame, QIODevice::WriteOnly)
        << quint32(0xffff'ffff) << quint16(rows) << quint16(columns);
    flush();
}

void ShellStream::flush()
{
    constexpr qint64 kMaxFrameBytes = 64 * 1024;
    if (m_isAccepting && !m_resizeFrame.isEmpty())
        bytes().write(std::exchange(m_resizeFrame, {}));
    while (const qint64 size = std::min({qint64(m_input.size()), m_credit, kMaxFrameBytes})) {
        QByteArray frame; // QDataStream prefixes the bytes with their length, as the protocol does
        QDataStream(&frame, QIODevice::WriteOnly).writeBytes(m_input.constData(), uint(size));
        bytes().write(frame);
        m_input.remove(0, size);
        m_credit -= size;
    }
}

Result<void> ShellStream::takeLine(const QCborMap &line)
{
    QD_TRY_ASSIGN(report, codec::fromJson<UnitRunNews>(line.toJsonObject()));
    if (report->wants > 0) {
        m_credit += report->wants;
        m_isAccepting = true;
        flush();
    }
    if (!report->unit.isEmpty())
        Q_EMIT started();
    if (!report->out.isEmpty())
        Q_EMIT output(report->out);
    if (!report->result.isEmpty())
        m_status = shellStatus(*report);
    return {};
}

void ShellStream::reportEnd(const Result<void> &end)
{
    if (!end)
        Q_EMIT finished(fail(end.error()));
    else if (m_status)
        Q_EMIT finished(*m_status);
    else
        Q_EMIT finished(fail(code::unknownOutcome, tr("The shell ended with an unknown status.")));
}

} // namespace qd::session
