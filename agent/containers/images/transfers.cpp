// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/transfers.h"

namespace qd::images {

QList<Image> Transfers::active() const
{
    QList<Image> rows;
    for (const Transfer *transfer : m_active)
        rows.append(transfer->row());
    return rows;
}

void Transfers::forgetFailure(const QString &runtime, const QString &name)
{
    if (m_failed.remove(runtime + u'/' + name) > 0)
        Q_EMIT changed();
}

void Transfers::addFailure(const Image &row)
{
    constexpr std::chrono::minutes shownFor(10);
    const QString key = row.runtime + u'/' + row.name;
    if (m_failed.value(key) == row)
        return;
    m_failed.insert(key, row);
    QTimer::singleShot(shownFor, this, [this, key, row] {
        if (m_failed.value(key) == row)
            forgetFailure(row.runtime, row.name);
    });
    ClusterEvent event;
    event.severity = ClusterEvent::Severity::Warning;
    event.kind = QStringLiteral("image.failed");
    event.subject = row.name;
    event.message = row.message;
    m_events.record(event);
}

Transfer::Transfer(
    Transfers &all, const QString &runtime, const QString &name, Image::State state,
    ProgressHandler handler)
    : m_all(all)
    , m_handler(std::move(handler))
{
    m_row.runtime = runtime;
    m_row.name = name;
    m_row.state = state;
    m_all.m_active.append(this);
    m_sinceReport.start();
}

Transfer::~Transfer()
{
    m_all.m_active.removeOne(this);
    Q_EMIT m_all.changed();
}

void Transfer::report(const QString &message, qint64 doneBytes, qint64 totalBytes)
{
    constexpr int intervalMs = 200;
    const bool isDue = doneBytes != m_row.doneBytes &&
                       (doneBytes == totalBytes || m_sinceReport.hasExpired(intervalMs));
    if (message == m_row.message && totalBytes == m_row.totalBytes && !isDue)
        return;
    m_sinceReport.start();
    m_row.message = message;
    m_row.doneBytes = doneBytes;
    m_row.totalBytes = totalBytes;
    if (m_handler)
        m_handler({message, doneBytes, totalBytes, {}, {}});
    Q_EMIT m_all.progressed(m_row);
    Q_EMIT m_all.changed();
}

Error Transfer::recordFailure(const Error &error)
{
    Image row = m_row;
    row.state = Image::State::Failed;
    row.message = error.text();
    row.doneBytes = row.totalBytes = 0;
    m_all.addFailure(row);
    return error;
}

} // namespace qd::images
