// SPDX-License-Identifier: GPL-3.0-or-later
#include "fleet_board.h"

#include "shared/formats/unitfile/unit_name.h"

#include <limits>

namespace qd::models {
namespace {

/// News of so long are taken together.
constexpr int kGatherMs = 50;
constexpr qsizetype kMostTags = 12;

const QString kWaitingKey = QStringLiteral("*waiting");
const QString kEverywhereKey = QStringLiteral("*everywhere");
const QString kSingleKey = QStringLiteral("*single");

size_t sumOf(const Node &node)
{
    size_t out = qHashMulti(
        0, node.id, node.name, node.address, int(node.state), int(node.role), int(node.cordon));
    for (auto it = node.metadata.cbegin(); it != node.metadata.cend(); ++it)
        out = qHashMulti(out, it.key(), it.value());
    return out;
}

size_t sumOf(const Unit &unit)
{
    return qHashMulti(
        0, unit.name, unit.machineId, unit.activeState, unit.subState, int(unit.desired),
        int(unit.current));
}

template <class Tones>
Tone::Value worstOf(const Tones &tones)
{
    for (const Tone::Value tone : {Tone::Bad, Tone::Warn, Tone::Busy, Tone::Good}) {
        if (tones[size_t(tone)] > 0)
            return tone;
    }
    return Tone::Neutral;
}

/// What a unit is called where there is little room; most are services.
QString shortName(const QString &unit)
{
    return unit.endsWith(QLatin1String(".service")) ? unitfile::nameStem(unit) : unit;
}

QString placeOf(const Unit &unit)
{
    if (unit.global)
        return FleetBoard::tr("all nodes");
    if (unit.machineId.isEmpty())
        return FleetBoard::tr("not scheduled");
    return shownName(unit.machineName, unit.machineId);
}

/// "8 units, 1 failed"
template <class Card>
QString noteOf(const Card &card)
{
    const int failed = card.tones[Tone::Bad];
    const QString all = card.units.size() == 1
                            ? FleetBoard::tr("1 unit")
                            : FleetBoard::tr("%1 units")
                                  .arg(QLocale(QLocale::English).toString(int(card.units.size())));
    return failed > 0 ? FleetBoard::tr("%1, %2 failed").arg(all).arg(failed) : all;
}

} // namespace

FleetBoard::FleetBoard(const NodesModel &nodes, const UnitsModel &units, QObject *parent)
    : QObject(parent)
    , m_nodes(nodes)
    , m_units(units)
    , m_timer([this] { regroup(); }, kGatherMs)
{
    connect(&nodes, &LiveTable::applied, this, &FleetBoard::soon);
    connect(&units, &LiveTable::applied, this, &FleetBoard::soon);
}

void FleetBoard::soon()
{
    if (m_watched)
        m_timer.schedule();
}

void FleetBoard::setWatched(bool watched)
{
    if (m_watched == watched)
        return;
    m_watched = watched;
    if (watched)
        regroup();
}

void FleetBoard::setGrouping(Grouping grouping)
{
    if (m_grouping == grouping)
        return;
    m_grouping = grouping;
    setCurrentKey({});
    regroup();
    Q_EMIT chosen();
}

void FleetBoard::setFilter(const QString &filter)
{
    if (m_filter == filter)
        return;
    m_filter = filter;
    regroup();
    Q_EMIT chosen();
}

void FleetBoard::setCurrentKey(const QString &key)
{
    if (m_currentKey == key)
        return;
    m_currentKey = key;
    Q_EMIT currentChanged();
}

int FleetBoard::shownUnits() const
{
    int out = 0;
    for (const Card &card : m_cards)
        out += int(card.units.size());
    return out;
}

void FleetBoard::add(Card &card, const Unit &unit)
{
    card.units.append(unit.name);
    ++card.tones[size_t(m_units.shownTone(unit))];
    m_sum += qHashMulti(sumOf(unit), m_units.isStale(unit));
}

FleetBoard::Cards FleetBoard::byMachine()
{
    Cards out;
    m_nodes.forEach([&](const Node &node) {
        out.push_back({Machine, node.id, m_nodes.nameOfNode(node.id), {}, {}});
        m_sum += qHashMulti(sumOf(node), m_nodes.isStale(node));
    });
    std::sort(out.begin(), out.end(), [](const Card &a, const Card &b) {
        return std::tie(a.title, a.key) < std::tie(b.title, b.key);
    });
    QHash<QString, size_t> places;
    places.reserve(qsizetype(out.size()));
    for (size_t i = 0; i < out.size(); ++i)
        places.insert(out[i].key, i);
    Card waiting{Waiting, kWaitingKey, tr("Not scheduled"), {}, {}};
    Card everywhere{Everywhere, kEverywhereKey, tr("On all nodes"), {}, {}};
    m_units.forEach([&](const Unit &unit) {
        const auto place = places.constFind(unit.machineId);
        if (unit.global)
            add(everywhere, unit);
        else if (place != places.constEnd())
            add(out[*place], unit);
        else if (waitsForNode(unit) || !unit.machineId.isEmpty())
            add(waiting, unit);
    });
    Cards first;
    for (Card *special : {&waiting, &everywhere}) {
        if (!special->units.isEmpty())
            first.push_back(std::move(*special));
    }
    out.insert(
        out.begin(), std::make_move_iterator(first.begin()), std::make_move_iterator(first.end()));
    return out;
}

FleetBoard::Cards FleetBoard::byTemplate()
{
    Cards out;
    QHash<QString, size_t> places;
    Card single{Single, kSingleKey, tr("Standalone units"), {}, {}};
    m_units.forEach([&](const Unit &unit) {
        const QString model = unitfile::templateOf(unit.name);
        if (model.isEmpty())
            return add(single, unit);
        const auto place = places.constFind(model);
        const size_t at = place == places.constEnd() ? out.size() : *place;
        if (at == out.size()) {
            places.insert(model, at);
            out.push_back({Template, model, model, {}, {}});
        }
        if (unit.name != model) // its text is a row, too
            add(out[at], unit);
    });
    std::sort(
        out.begin(), out.end(), [](const Card &a, const Card &b) { return a.title < b.title; });
    if (!single.units.isEmpty())
        out.push_back(std::move(single));
    return out;
}

/// Leaves what the filter lets through.
void FleetBoard::pick(Cards &cards) const
{
    constexpr int kAll = std::numeric_limits<int>::max();
    const QStringList units = m_units.matching(m_filter, kAll);
    const QStringList nodes = m_nodes.matching(m_filter, kAll);
    const QSet<QString> fitting(units.begin(), units.end());
    const QSet<QString> machines(nodes.begin(), nodes.end());
    std::erase_if(cards, [&](Card &card) {
        if (machines.contains(card.key))
            return false;
        card.units.removeIf([&](const QString &unit) { return !fitting.contains(unit); });
        card.tones = {};
        for (const QString &unit : std::as_const(card.units))
            ++card.tones[size_t(m_units.shownTone(*m_units.find(unit)))];
        return card.units.isEmpty();
    });
}

void FleetBoard::regroup()
{
    m_timer.stop();
    const size_t before = std::exchange(m_sum, qHashMulti(0, int(m_grouping), m_filter));
    Cards cards = m_grouping == ByMachine ? byMachine() : byTemplate();
    if (!m_filter.trimmed().isEmpty())
        pick(cards);
    m_cards = std::move(cards);
    if (m_sum == before && m_batch > 0)
        return;
    ++m_batch;
    Q_EMIT changed();
}

QString FleetBoard::keyAt(int place) const
{
    return place >= 0 && place < count() ? m_cards[size_t(place)].key : QString();
}

int FleetBoard::placeOf(const QString &key) const
{
    const auto found = std::find_if(
        m_cards.begin(), m_cards.end(), [&key](const Card &card) { return card.key == key; });
    return found == m_cards.end() ? -1 : int(found - m_cards.begin());
}

QVariantMap FleetBoard::cardAt(int place, int most) const
{
    if (place < 0 || place >= count())
        return {};
    const Card &card = m_cards[size_t(place)];
    QVariantMap out = card.kind == Machine ? machineFace(card) : face(card);
    const QVariantList shown = units(card, most);
    out.insert(QStringLiteral("kind"), int(card.kind));
    out.insert(QStringLiteral("key"), card.key);
    out.insert(QStringLiteral("title"), card.title);
    out.insert(QStringLiteral("note"), noteOf(card));
    out.insert(QStringLiteral("units"), shown);
    out.insert(QStringLiteral("more"), int(card.units.size() - shown.size()));
    return out;
}

QVariantMap FleetBoard::machineFace(const Card &card) const
{
    const Node *node = m_nodes.find(card.key);
    if (!node)
        return {};
    QStringList tags;
    for (auto it = node->metadata.cbegin(); it != node->metadata.cend(); ++it) {
        if (tags.size() < kMostTags)
            tags.append(it.key() + QLatin1Char('=') + it.value());
    }
    return {
        {QStringLiteral("subtitle"),
         QStringList{node->id.left(8), node->address}.join(QStringLiteral("  "))},
        {QStringLiteral("state"), lastKnownIf(m_nodes.isStale(*node), stateOf(*node))},
        {QStringLiteral("tone"), int(m_nodes.shownTone(*node))},
        {QStringLiteral("presence"), node->presence},
        {QStringLiteral("tags"), tags}};
}

QVariantMap FleetBoard::face(const Card &card) const
{
    const QMap<Kind, QString> subtitles{
        {Waiting, tr("No eligible node")},
        {Everywhere, tr("Global units")},
        {Single, tr("Not instances of a template")}};
    int running = 0;
    bool stale = false;
    for (const QString &name : card.units) {
        const Unit *unit = m_units.find(name);
        running += unit && toneOf(*unit) == Tone::Good ? 1 : 0;
        stale = stale || (unit && m_units.isStale(*unit));
    }
    const QString active = tr("%1 of %2 active").arg(running).arg(card.units.size());
    return {
        {QStringLiteral("subtitle"), subtitles.value(card.kind, tr("Template"))},
        {QStringLiteral("state"),
         card.units.isEmpty() ? tr("no instances") : lastKnownIf(stale, active)},
        {QStringLiteral("tone"), int(worstOf(card.tones))},
        {QStringLiteral("tags"), QStringList()}};
}

QVariantList FleetBoard::units(const Card &card, int most) const
{
    struct Shown {
        bool isFine;
        const Unit *unit;
    };
    std::vector<Shown> all;
    all.reserve(size_t(card.units.size()));
    for (const QString &name : card.units) {
        if (const Unit *unit = m_units.find(name))
            all.push_back({toneOf(*unit) != Tone::Bad, unit});
    }
    const auto middle = all.begin() + std::min<qsizetype>(most, qsizetype(all.size()));
    std::partial_sort(all.begin(), middle, all.end(), [](const Shown &a, const Shown &b) {
        return std::tie(a.isFine, a.unit->name) < std::tie(b.isFine, b.unit->name);
    });
    QVariantList out;
    for (auto it = all.begin(); it != middle; ++it) {
        const Unit &unit = *it->unit;
        const QString where = models::placeOf(unit);
        // Of an instance the template is known from the card.
        const QString label = card.kind == Template ? unitfile::nameInstance(unit.name) +
                                                          QStringLiteral(" · ") + where
                                                    : shortName(unit.name);
        out.append(QVariantMap{
            {QStringLiteral("name"), unit.name},
            {QStringLiteral("label"), label},
            {QStringLiteral("place"), where},
            {QStringLiteral("state"), lastKnownIf(m_units.isStale(unit), stateOf(unit))},
            {QStringLiteral("tone"), int(m_units.shownTone(unit))}});
    }
    return out;
}

} // namespace qd::models
