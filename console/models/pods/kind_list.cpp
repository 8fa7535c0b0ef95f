// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/pods/kind_list.h"

#include "console/models/common/fuzzy_match.h"

namespace qd::models {
namespace {

constexpr std::chrono::seconds kDiscoveryPause{10};

/// Each word of the query counts with the name that it matches best.
int kindScore(const kube::Resource &type, const QString &query)
{
    const QStringList names =
        type.shortName.split(u' ') +
        QStringList{type.kindName, type.plural, type.qualifiedName(), type.apiVersion()};
    int total = 0;
    for (const QString &word : query.split(u' ', Qt::SkipEmptyParts)) {
        const FuzzyMatcher matcher(word);
        int best = FuzzyMatcher::kNoMatch;
        for (const QString &name : names)
            best = std::max(best, matcher.score(name));
        if (best == FuzzyMatcher::kNoMatch)
            return best;
        total += best;
    }
    return total;
}

} // namespace

void KindList::setModel(PodsModel *model)
{
    m_model = model;
    if (!model)
        return;
    connect(model, &PodsModel::connectionChanged, this, [this] {
        m_served = {};
        setActive(m_active);
    });
}

void KindList::setActive(bool active)
{
    m_active = active;
    m_loading = active && m_model && m_model->isConnected();
    refresh();
    updateRows();
}

void KindList::setQuery(const QString &query)
{
    m_query = query;
    updateRows();
}

void KindList::choose(const QString &id)
{
    if (const auto *const kind = m_served.find(id); kind && m_model)
        m_model->chooseKind(*kind);
}

void KindList::refresh()
{
    m_task.cancel();
    m_refreshTimer.stop();
    if (!m_active || !m_model || !m_model->client())
        return;
    const auto takePart = [this](const kubeclient::Discovery &part) {
        if (part.kinds.size() <= m_served.kinds.size()) // the previous result is more complete
            return;
        m_served = part;
        updateRows();
    };
    const auto takeAll = [this](const Result<kubeclient::Discovery> &served) {
        m_loading = false;
        if (served)
            m_served = *served;
        else
            m_served.failures = QStringList{served.error().text()};
        // A credential plug-in that has failed must not run again unasked.
        if (served || served.error().code != code::denied)
            m_refreshTimer.start(kDiscoveryPause);
        updateRows();
    };
    m_task = kubeclient::discover(*m_model->client(), takePart).spawn(this, takeAll);
}

void KindList::updateRows()
{
    QMap<std::tuple<int, QString, QString>, QVariant> ranked;
    for (const auto &[type, verbs] : std::as_const(m_served.kinds)) {
        const int score = kindScore(type, m_query);
        if (score != FuzzyMatcher::kNoMatch && verbs.contains("list"))
            ranked[{-score, type.kindName.toLower(), type.group}] = QVariantMap{
                {"id", type.qualifiedName()},
                {"name", type.kindName},
                {"apiVersion", type.apiVersion()}};
    }
    if (const QVariantList rows = ranked.values(); std::exchange(m_rows, rows) != rows)
        Q_EMIT rowsChanged();
    Q_EMIT statusChanged();
}

} // namespace qd::models
