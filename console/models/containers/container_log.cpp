// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/containers/container_log.h"

namespace qd::models {

ContainerLog::ContainerLog(QObject *parent)
    : ContainerDetail({"id", "started"}, parent)
{
}

void ContainerLog::clear()
{
    m_stream.reset();
    m_partial = {};
    m_lines.setUnit({});
    Q_EMIT cleared();
}

void ContainerLog::load(session::Client &client)
{
    m_lines.setUnit(field("name")); // only a label: this window has no client
    m_stream = std::make_unique<session::ContainerStream>(
        client, api::ContainerLogs{field("id"), field("node"), LogWindow::kBacklog, true});
    connect(&m_stream->bytes(), &session::ByteStream::opened, this, [this] { setStatus(false); });
    connect(m_stream.get(), &session::ContainerStream::output, this, &ContainerLog::append);
    connect(m_stream.get(), &session::ContainerStream::finished, this, &ContainerLog::finish);
}

void ContainerLog::append(const QByteArray &bytes, bool isStandardError)
{
    QByteArray &buffer = m_partial.at(isStandardError ? 1 : 0);
    buffer += bytes;
    qsizetype start = 0;
    while (true) {
        const qsizetype newline = buffer.indexOf('\n', start);
        const qsizetype length = (newline < 0 ? buffer.size() : newline) - start;
        if (length > kMaxLineBytes) {
            qsizetype cut = kMaxLineBytes;
            while (cut > kMaxLineBytes - 3 && (uchar(buffer.at(start + cut)) & 0xc0U) == 0x80U)
                --cut; // not inside a UTF-8 sequence
            appendLine(QByteArrayView(buffer).sliced(start, cut));
            start += cut;
        } else if (newline >= 0) {
            appendLine(QByteArrayView(buffer).sliced(start, length));
            start = newline + 1;
        } else {
            break;
        }
    }
    buffer.remove(0, start);
}

void ContainerLog::appendLine(QByteArrayView bytes)
{
    JournalLine line;
    line.message = QString::fromUtf8(bytes.endsWith('\r') ? bytes.chopped(1) : bytes);
    m_lines.append({line});
}

void ContainerLog::finish(const Result<std::optional<int>> &result)
{
    for (const QByteArray &rest : std::exchange(m_partial, {})) {
        if (!rest.isEmpty())
            appendLine(rest);
    }
    m_lines.flush();
    m_stream.reset();
    setStatus(false, result ? QString() : result.error().text());
}

QString ContainerLog::text() const
{
    QString text;
    for (int row = 0; row < m_lines.count(); ++row)
        text += m_lines.textOf(row) + u'\n';
    return text;
}

} // namespace qd::models
