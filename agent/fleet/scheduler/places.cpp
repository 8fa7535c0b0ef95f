// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/scheduler/places.h"

#include "shared/formats/unitfile/unit_name.h"

#include <algorithm>

namespace qd::fleet {

namespace {

/// Up to so many machines are each asked for the sentence about a decision.
constexpr qsizetype kMostAsked = 100;

QString tag(const QString &key, const QString &value)
{
    return key + u'=' + value;
}

/// The same for units that choose among the same machines in the same way.
QString fieldKey(const Requirements &need, bool packs)
{
    QString out = packs ? QStringLiteral("pack") : QStringLiteral("spread");
    for (auto it = need.metadata.begin(); it != need.metadata.end(); ++it)
        out += u'\n' + tag(it.key(), it.value().join(u'\t'));
    return out;
}

} // namespace

void Places::setPolicy(Policy policy)
{
    askAgain();
    m_policy = policy;
}

bool Places::setMachine(const Machine &machine)
{
    Place &place = of(machine.id);
    if (place.isThere && place.machine == machine)
        return false;
    const bool isNew = place.machine.id.isEmpty();
    if (isNew || place.machine.metadata != machine.metadata)
        forgetFields();
    m_there += place.isThere ? 0 : 1;
    place.isThere = true;
    place.machine = machine;
    share(place);
    refresh(place);
    return true;
}

bool Places::loseMachine(const QString &id)
{
    const auto it = m_places.find(id);
    if (it == m_places.end() || !it->second.isThere)
        return false;
    --m_there;
    it->second.isThere = false;
    refresh(it->second);
    return true;
}

void Places::setGlobals(std::map<QString, Requirements> globals)
{
    m_shared.clear();
    m_globals = std::move(globals);
    m_looks += m_places.size();
    for (auto &[id, place] : m_places) {
        share(place);
        refresh(place);
    }
}

/// Machines with the same global units share one list of them.
void Places::share(Place &place)
{
    QStringList names;
    for (const auto &[name, need] : m_globals) {
        if (hasMetadata(place.machine, need))
            names.append(name);
    }
    if (names.isEmpty()) {
        place.tenants.share(nullptr);
        return;
    }
    std::shared_ptr<const Tenants> &shared = m_shared[names];
    if (!shared) {
        const auto made = std::make_shared<Tenants>();
        for (const QString &name : names)
            made->insert(name, m_globals.find(name)->second);
        shared = made;
    }
    place.tenants.share(shared);
}

void Places::put(Place &place, const QString &unit, SharedNeed need)
{
    place.tenants.insert(unit, std::move(need));
    refresh(place);
}

void Places::take(Place &place, const QString &unit)
{
    place.tenants.remove(unit);
    refresh(place);
}

Ranking::Standing Places::standing(const Place &place, bool packs) const
{
    if (!place.isThere || place.machine.cordoned)
        return {};
    return {
        rankOf(place.machine, place.tenants, packs), freeResources(place.machine, place.tenants)};
}

void Places::refresh(const Place &place)
{
    for (const Seat &seat : place.seats)
        seat.field->ranking.set(seat.at, standing(place, seat.field->packs));
}

Places::Place *Places::best(const Workload &workload, double below)
{
    const bool full = packs(workload.need, m_policy);
    const auto isBelow = [full, below](const Place &place) {
        return rankOf(place.machine, place.tenants, full) < below;
    };
    if (!workload.need.machineId.isEmpty()) {
        Place *const one = bestOf(withId(workload.need.machineId), workload);
        return one != nullptr && isBelow(*one) ? one : nullptr;
    }
    Field &field = fieldOf(workload.need);
    if (!refuseAlike(workload))
        askAgain();
    while (const auto at = field.ranking.best(workload.need.uses)) {
        ++m_looks;
        Place &place = *field.places[*at];
        if (!isBelow(place))
            return nullptr; // nor are the others
        if (obstacle(workload, place.machine, place.tenants).isEmpty())
            return &place;
        field.ranking.set(*at, {});
        note(workload, {&field, *at});
    }
    return nullptr;
}

Places::Place *Places::bestOf(const std::vector<Place *> &few, const Workload &workload) const
{
    const bool full = packs(workload.need, m_policy);
    Place *out = nullptr;
    double least = 0;
    m_looks += few.size();
    for (Place *place : few) {
        if (!place->isThere || !obstacle(workload, place->machine, place->tenants).isEmpty())
            continue;
        const double rank = rankOf(place->machine, place->tenants, full);
        if (out == nullptr || rank < least) {
            out = place;
            least = rank;
        }
    }
    return out;
}

Findings Places::findings(const Workload &workload) const
{
    Findings out{m_there, {}, m_there <= kMostAsked};
    if (!out.complete)
        return out;
    m_looks += m_places.size();
    for (const auto &[id, place] : m_places) {
        const QString why =
            place.isThere ? obstacle(workload, place.machine, place.tenants) : QString();
        if (!why.isEmpty())
            out.refusals[why].append(nameOf(place.machine));
    }
    return out;
}

/// The whole id is wanted, or its short form.
std::vector<Places::Place *> Places::withId(const QString &wanted)
{
    std::vector<Place *> out;
    for (auto it = m_places.lower_bound(wanted);
         it != m_places.end() && it->first.startsWith(wanted); ++it)
        out.push_back(&it->second);
    return out;
}

/// By id. Those that are lost are among them: they may come back.
std::vector<Places::Place *> Places::withMetadata(const Requirements &need)
{
    std::vector<Place *> out;
    if (need.metadata.isEmpty()) {
        for (auto &[id, place] : m_places) {
            if (!place.machine.id.isEmpty())
                out.push_back(&place);
        }
        return out;
    }
    if (!m_tagged) {
        m_tagged.emplace();
        for (auto &[id, place] : m_places) {
            const QMap<QString, QString> &metadata = place.machine.metadata;
            for (auto it = metadata.begin(); it != metadata.end(); ++it)
                (*m_tagged)[tag(it.key(), it.value())].push_back(&place);
        }
    }
    const auto first = need.metadata.begin();
    const QSet<QString> values(first->begin(), first->end());
    for (const QString &value : values) {
        for (Place *place : m_tagged->value(tag(first.key(), value))) {
            if (hasMetadata(place->machine, need))
                out.push_back(place);
        }
    }
    std::sort(out.begin(), out.end(), [](const Place *one, const Place *other) {
        return one->machine.id < other->machine.id;
    });
    return out;
}

Places::Field &Places::fieldOf(const Requirements &need)
{
    const bool full = packs(need, m_policy);
    const auto [it, isNew] = m_fields.try_emplace(fieldKey(need, full));
    Field &field = it->second;
    if (!isNew)
        return field;
    m_looks += m_places.size();
    field.packs = full;
    field.places = withMetadata(need);
    std::vector<Ranking::Standing> row;
    row.reserve(field.places.size());
    for (Place *place : field.places) {
        place->seats.push_back({&field, row.size()});
        row.push_back(standing(*place, full));
    }
    field.ranking = Ranking(row);
    return field;
}

/// They are made again when somebody chooses.
void Places::forgetFields()
{
    if (m_fields.empty())
        return;
    m_refusals = {};
    m_tagged.reset();
    m_fields.clear();
    m_looks += m_places.size();
    for (auto &[id, place] : m_places)
        place.seats.clear();
}

/// Whether those that have refused the last unit refuse this one, too.
bool Places::refuseAlike(const Workload &workload) const
{
    if (m_refusals.seats.empty())
        return true;
    if (m_refusals.model != unitfile::templateOf(workload.name) || m_refusals.need != workload.need)
        return false;
    return std::all_of(m_refusals.globs.begin(), m_refusals.globs.end(), [&](const QString &glob) {
        return globMatches(glob, workload.name);
    });
}

void Places::note(const Workload &workload, const Seat &seat)
{
    if (m_refusals.seats.empty()) {
        m_refusals.model = unitfile::templateOf(workload.name);
        m_refusals.need = workload.need;
        m_refusals.globs.clear();
    }
    m_refusals.seats.push_back(seat);
    seat.field->places[seat.at]->tenants.each([&](const QString &, const Requirements &other) {
        for (const QString &glob : other.conflicts + other.replaces) {
            if (!m_refusals.globs.contains(glob) && globMatches(glob, workload.name))
                m_refusals.globs.append(glob);
        }
    });
}

void Places::askAgain()
{
    m_looks += m_refusals.seats.size();
    for (const Seat &seat : std::exchange(m_refusals.seats, {}))
        seat.field->ranking.set(seat.at, standing(*seat.field->places[seat.at], seat.field->packs));
}

} // namespace qd::fleet
