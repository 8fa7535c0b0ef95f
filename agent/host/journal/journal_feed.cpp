// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/journal/journal_feed.h"

#include "shared/base/clock.h"
#include "shared/formats/journal/export_format.h"

namespace qd {
namespace {

constexpr qsizetype kPieceBytes = 64 * 1024;
constexpr int kTurnMs = 20;     ///< then other journals of this thread have their turn
constexpr int kSilenceMs = 200; ///< a search that finds nothing says where it is
constexpr int kLookMs = 50;

} // namespace

JournalFeed::JournalFeed(QString folder, JournalQuery query)
    : m_folder(std::move(folder))
    , m_query(std::move(query))
{
}

void JournalFeed::open()
{
    auto reader = JournalReader::open(m_folder, m_query);
    if (!reader) {
        Q_EMIT opened(reader.error());
        return;
    }
    m_reader = std::move(*reader);
    m_silent.start();
    if (m_query.follow) {
        m_changes =
            std::make_unique<QSocketNotifier>(m_reader->descriptor(), QSocketNotifier::Read);
        connect(m_changes.get(), &QSocketNotifier::activated, this, [this] {
            m_reader->changed();
            fill();
        });
        // journald tells of new entries four times a second: too late to put them in order with
        // those of other nodes.
        if (m_folder.isEmpty()) {
            m_look = std::make_unique<QTimer>();
            connect(m_look.get(), &QTimer::timeout, this, &JournalFeed::fill);
            m_look->start(kLookMs);
        }
    }
    Q_EMIT opened({});
}

void JournalFeed::more()
{
    m_wanted = true;
    fill();
}

void JournalFeed::fill()
{
    if (!m_wanted || !m_reader)
        return;
    QElapsedTimer turn;
    turn.start();
    QByteArray out;
    auto step = JournalReader::Step::Busy;
    while (out.size() < kPieceBytes && turn.elapsed() < kTurnMs) {
        step = m_reader->next();
        if (step == JournalReader::Step::End)
            break;
        if (step == JournalReader::Step::Entry)
            m_reader->appendTo(out);
    }
    if (step == JournalReader::Step::End && !m_reader->mayGoOn()) {
        m_wanted = false;
        Q_EMIT over(out);
        return;
    }
    if (step == JournalReader::Step::End && !std::exchange(m_live, true))
        journal::appendLive(out, SystemClock().wallUs());
    if (step != JournalReader::Step::End && out.isEmpty() && m_silent.elapsed() >= kSilenceMs)
        journal::appendSearched(out, m_reader->seenUs());
    if (!out.isEmpty())
        give(out);
    else if (step != JournalReader::Step::End)
        QMetaObject::invokeMethod(this, &JournalFeed::fill, Qt::QueuedConnection);
}

void JournalFeed::give(const QByteArray &out)
{
    m_wanted = false;
    m_silent.start();
    Q_EMIT piece(out);
}

} // namespace qd
