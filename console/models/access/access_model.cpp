// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/access/access_model.h"

#include "console/client/session/calls.h"
#include "shared/async/while_alive.h"
#include "shared/net/security/access_id.h"
#include "shared/protocol/api/methods/access.h"
#include "shared/protocol/api/methods/cluster.h"

namespace qd::models {
namespace {

/// Sorts as text. Empty for an invalid time.
QString minuteText(const QDateTime &time)
{
    return time.toLocalTime().toString(QStringLiteral("yyyy-MM-dd HH:mm"));
}

std::vector<Column<AccessEntry>> accessColumns()
{
    return {
        {[](const AccessEntry &entry) { return entry.state; }},
        {[](const AccessEntry &entry) { return entry.name; }},
        {[](const AccessEntry &entry) { return entry.kind; }},
        {[](const AccessEntry &entry) { return entry.role; }},
        {[](const AccessEntry &entry) { return minuteText(entry.expiry); }},
        {[](const AccessEntry &entry) {
            return entry.lastSeen.isValid() ? minuteText(entry.lastSeen) : AccessModel::tr("never");
        }},
        {[](const AccessEntry &entry) { return entry.id; }}};
}

} // namespace

AccessTable::AccessTable(QObject *parent)
    : LiveTableModel(&AccessEntry::id, QLatin1String("id"), accessColumns(), parent)
{
    sortBy(Name, false);
}

void AccessTable::setOwnId(const QString &id)
{
    m_ownId = id;
}

bool AccessTable::isOwn(const QString &id) const
{
    return id == m_ownId;
}

QString AccessTable::cell(Slot slot, int column) const
{
    const QString text = LiveTableModel::cell(slot, column);
    return column == Name && isOwn(keyOf(slot)) ? AccessModel::tr("%1 (you)").arg(text) : text;
}

QStringList AccessTable::cells(Slot slot) const
{
    QStringList texts = LiveTableModel::cells(slot);
    texts[Name] = cell(slot, Name);
    return texts;
}

QString AccessTable::labelOf(const QString &id) const
{
    const AccessEntry *const entry = find(id);
    if (entry == nullptr)
        return id;
    int namesakes = 0;
    forEach([&](const AccessEntry &other) { namesakes += other.name == entry->name ? 1 : 0; });
    return namesakes > 1 ? entry->name + u' ' + security::shortAccessId(id) : entry->name;
}

Tone::Value AccessTable::toneOfRow(const AccessEntry &row) const
{
    if (row.state == QLatin1String("valid"))
        return Tone::Good;
    return row.state == QLatin1String("revoked") ? Tone::Neutral : Tone::Warn;
}

AccessModel::AccessModel(QObject *parent)
    : FeatureModel(parent)
{
    connect(this, &AccessModel::activeChanged, this, &AccessModel::subscribe);
}

void AccessModel::setClient(session::Client *client)
{
    m_client = client;
    subscribe();
}

void AccessModel::subscribe()
{
    m_requests = std::make_unique<QObject>();
    m_warnings.clear();
    Q_EMIT warningsChanged();
    if (m_client == nullptr || !m_active) {
        m_table.attach(nullptr);
        return;
    }
    const auto noteOwnId = [this] {
        m_table.setOwnId(m_client->welcome().value(QLatin1String("certificate")).toString());
    };
    connect(m_client, &session::Client::stateChanged, m_requests.get(), noteOwnId);
    noteOwnId();
    m_table.attach(session::subscribe(*m_client, api::kAccess));
    const StalenessModel *const staleness = session()->staleness();
    const auto markStale = [this, staleness] { m_table.setStaleness(staleness->value()); };
    connect(staleness, &StalenessModel::changed, m_requests.get(), markStale);
    markStale();
    session()->nodes()->forEach([this](const Node &node) { loadWarnings(node); });
}

void AccessModel::loadWarnings(const Node &node)
{
    session::call(*m_client, api::kAgentAbout, {}, {.node = node.id})
        .then(whileAlive(
            m_requests.get(), [this, name = node.name](const Result<api::AgentInfo> &about) {
                const QStringList warnings =
                    about ? about->warnings
                          : QStringList{
                                tr("Cannot check its settings: %1").arg(about.error().text())};
                for (const QString &warning : warnings)
                    m_warnings.append(name + ": " + warning);
                m_warnings.sort();
                Q_EMIT warningsChanged();
            }));
}

void AccessModel::revoke(const QString &id, const QString &name)
{
    if (m_client == nullptr)
        return;
    session::call(*m_client, api::kAccessRevoke, {id})
        .then(whileAlive(this, [this, name](const Result<api::Revocation> &result) {
            if (result)
                Q_EMIT done(tr("Revoked the access of %1").arg(name));
            else
                Q_EMIT failed(
                    tr("Cannot revoke the access of %1").arg(name), result.error().text());
        }));
}

} // namespace qd::models
