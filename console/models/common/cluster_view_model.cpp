// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/common/cluster_view_model.h"

#include "shared/async/while_alive.h"

namespace qd::models {
namespace {

constexpr int kWarningPollMs = 5'000;
constexpr int kAgeRefreshMs = 1'000;

} // namespace

ClusterViewModel::ClusterViewModel(QObject *parent)
    : FeatureModel(parent)
{
    m_pollTimer.setInterval(kWarningPollMs);
    connect(&m_pollTimer, &QTimer::timeout, this, &ClusterViewModel::poll);
    // Some cells show a time relative to now.
    m_clockTimer.setInterval(kAgeRefreshMs);
    connect(&m_clockTimer, &QTimer::timeout, this, [this] {
        for (const Feed &feed : m_feeds) {
            LiveTable &table = *feed.table;
            if (table.count() > 0)
                Q_EMIT table.dataChanged(table.index(0), table.index(table.count() - 1));
        }
    });
}

bool ClusterViewModel::mayChange() const
{
    return m_client != nullptr && session()->link() == ClusterSession::Live &&
           session()->mayOperate();
}

QStringList ClusterViewModel::mergeByCause(const QStringList &lines)
{
    QMap<QString, QStringList> nodesByCause;
    for (const QString &line : lines) {
        const QString firstWord = line.section(u' ', 0, 0);
        const bool hasNode = firstWord.endsWith(u':');
        QStringList &nodes = nodesByCause[hasNode ? line.section(u' ', 1) : line];
        if (hasNode)
            nodes.append(firstWord.chopped(1));
    }
    QStringList merged;
    for (auto entry = nodesByCause.begin(); entry != nodesByCause.end(); ++entry) {
        constexpr int kMaxNamedNodes = 5;
        entry->removeDuplicates();
        entry->sort();
        const QString nodes =
            entry->size() > kMaxNamedNodes ? tr("%1 nodes").arg(entry->size()) : entry->join(", ");
        merged.append(nodes.isEmpty() ? entry.key() : nodes + ": " + entry.key());
    }
    merged.sort();
    return merged;
}

void ClusterViewModel::addTable(LiveTable &table, const char *collection)
{
    m_feeds.push_back({&table, collection});
}

void ClusterViewModel::setActive(bool active)
{
    if (std::exchange(m_active, active) == active)
        return;
    subscribe();
    Q_EMIT activeChanged();
}

void ClusterViewModel::setClient(session::Client *client)
{
    m_client = client;
    m_calls = client ? std::make_unique<QObject>() : nullptr;
    m_polling = false;
    reset();
    setWarnings({});
    if (client) {
        const StalenessModel *const staleness = session()->staleness();
        const auto markStale = [this, staleness] {
            for (const Feed &feed : m_feeds)
                feed.table->setStaleness(staleness->value());
        };
        connect(staleness, &StalenessModel::changed, calls(), markStale);
        markStale();
        connect(session(), &ClusterSession::linkChanged, calls(), [this] {
            poll();
            Q_EMIT mayChangeChanged();
        });
    }
    subscribe();
    Q_EMIT mayChangeChanged();
}

void ClusterViewModel::subscribe()
{
    const bool wanted = m_client != nullptr && m_active;
    for (const Feed &feed : m_feeds) {
        const QString selected = m_client ? feed.table->currentKey() : QString();
        feed.table->attach(wanted ? m_client->subscribe(QLatin1String(feed.collection)) : nullptr);
        feed.table->setCurrentKey(selected);
    }
    for (QTimer *timer : {&m_pollTimer, &m_clockTimer})
        wanted ? timer->start() : timer->stop();
    poll();
}

void ClusterViewModel::poll()
{
    if (!m_pollTimer.isActive() || m_polling || session()->link() != ClusterSession::Live)
        return;
    m_polling = true;
    fetchWarnings().then(whileAlive(calls(), [this](const Result<QStringList> &lines) {
        m_polling = false;
        if (lines)
            setWarnings(*lines);
        else if (lines.error().code != code::unreachable) // the shell reports a lost connection
            setWarnings({tr("Cannot check the nodes: %1").arg(lines.error().text())});
    }));
}

void ClusterViewModel::setWarnings(const QStringList &warnings)
{
    if (std::exchange(m_warnings, warnings) != warnings)
        Q_EMIT warningsChanged();
}

} // namespace qd::models
