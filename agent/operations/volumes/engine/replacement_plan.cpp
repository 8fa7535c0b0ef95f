// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/volumes/engine/replacement_plan.h"

#include "agent/operations/volumes/engine/replica_plan.h"
#include "agent/store/raft/check.h"

namespace qd::volumes {

using namespace kube;

namespace {

/// A conversion can be queued behind another volume's move. The pods do not wait for that.
constexpr qint64 kConversionPatienceMs = 15'000;

class ReplacementPlanner {
public:
    ReplacementPlanner(const State &state, const ReplacementInput &input)
        : m_state(state)
        , m_input(input)
    {
    }

    ReplacementPlan run()
    {
        switch (m_record.stage) {
        case Replacement::Preparing:
            if (!m_input.isGuarded)
                advance(Replacement::Abandoning, "it was interrupted");
            break;
        case Replacement::Stopping:
            stop();
            break;
        case Replacement::Switching:
            switchAll();
            break;
        case Replacement::Converting:
            awaitConversions();
            break;
        case Replacement::Abandoning:
            handOverCopies();
            break;
        default:
            break;
        }
        return m_plan;
    }

private:
    using Fate = kinds::OldCopy::Fate;

    /// Null if it is gone.
    ObjectPtr volumeOf(const ReplacedVolume &part) const
    {
        const ObjectPtr volume = m_state.find({kinds::kVolume, {}, part.name});
        return volume && volume->uid == part.uid ? volume : nullptr;
    }

    void advance(Replacement::Stage stage, const QString &message = {})
    {
        m_plan.next = m_record;
        m_plan.next->stage = stage;
        if (stage != Replacement::Failed) // which keeps the reason for abandoning it
            m_plan.next->message = message;
    }

    /// Why this volume cannot switch; empty if it can, now or later.
    QString obstacleOf(const ReplacedVolume &part) const
    {
        const ObjectPtr volume = volumeOf(part);
        if (!volume || kinds::isReclaimable(*volume))
            return "the volume " + part.name + " was deleted";
        if (kinds::VolumePlace::of(volume->json).isNewerFormat)
            return "the volume " + part.name + " was changed by a newer release";
        const ObjectPtr node = m_state.find({Kind::Node, {}, part.node});
        const bool mayReturn = node && scheduling::machineIdOf(node->json) == part.machineId;
        if (m_record.isUnique ? !mayReturn : !isAvailable(m_state, part.node, part.machineId))
            return part.node + " is unavailable";
        return {};
    }

    void release()
    {
        for (const ReplacedVolume &part : m_record.parts) {
            auto place = kinds::VolumePlace::of(volumeOf(part)->json);
            if (std::exchange(place.holder, {}) == m_input.id)
                m_plan.writes.append({volumeOf(part), place});
        }
    }

    void stop()
    {
        for (const ReplacedVolume &part : m_record.parts) {
            if (const QString obstacle = obstacleOf(part); !obstacle.isEmpty())
                return advance(Replacement::Abandoning, obstacle);
        }
        // The application keeps running on its present data until the new data is at hand.
        for (const ReplacedVolume &part : m_record.parts) {
            if (!isAvailable(m_state, part.node, part.machineId))
                return release();
        }
        Objects volumes;
        for (const ReplacedVolume &part : m_record.parts) {
            const ObjectPtr &volume = volumes.emplace_back(volumeOf(part));
            auto place = kinds::VolumePlace::of(volume->json);
            if (place.holder == m_input.id)
                continue;
            if (!place.holder.isEmpty())
                return;
            place.holder = m_input.id;
            m_plan.writes.append({volume, place});
        }
        // Stopping them first leaves displaced volumes that match each other. A pending pod may be
        // one whose template names its node, and so comes back at once; the switch ends those.
        bool isInUse = false;
        for (const ObjectPtr &pod : podsOf(m_state, volumes)) {
            if (stringAt(pod->json, "status.phase") != u"Running")
                continue;
            const bool isLost = !reachableNode(m_state, pod->nodeName);
            if (!pod->deleting ||
                (isLost && integerAt(pod->json, "metadata.deletionGracePeriodSeconds") != 0))
                m_plan.podsToStop.push_back(pod);
            isInUse |= !isLost;
        }
        if (isInUse || !m_plan.writes.isEmpty())
            return;
        m_plan.checksCopies = true;
        advance(Replacement::Switching);
    }

    void switchAll()
    {
        for (const ReplacedVolume &part : m_record.parts) {
            const ObjectPtr volume = volumeOf(part);
            if (!volume) {
                m_plan.orphans.append(part);
                continue;
            }
            // It may have been converted or moved since, so its current copy does not show this.
            if (annotationOf(volume->json, kReplacedAnnotation) == m_input.id)
                continue;
            auto place = kinds::VolumePlace::of(volume->json);
            const kinds::VolumeCopy displaced = place.current;
            // A node that is only cut off may still acknowledge writes, which a user must see.
            const bool isKept =
                m_record.fences || !isAvailable(m_state, displaced.node, displaced.machineId);
            place.switchTo(part.copy(), isKept ? Fate::Outdated : Fate::Replaced);
            const auto old = std::ranges::find(place.old, displaced, &kinds::OldCopy::copy);
            QD_INVARIANT(
                old != place.old.end() && old->fate != Fate::Redundant, "displaced data is kept");
            old->replacement = m_input.id;
            old->parts = int(m_record.parts.size());
            m_plan.switches.append({volume, place});
        }
        advance(Replacement::Converting);
    }

    bool isPinned(const ObjectPtr &volume) const
    {
        const ObjectPtr claim = m_state.find(kinds::claimKeyOf(*volume));
        return claim && annotationOf(claim->json, "quarterdeck/pinned") == u"true";
    }

    /// A pod cannot start while its volumes are on different nodes. So if this one has changed its
    /// node, the others are asked to follow. One on a lost node needs a restore of its own.
    void gatherSiblings(const Object &volume)
    {
        const auto own = kinds::VolumePlace::of(volume.json);
        const auto displaced = std::ranges::find(own.old, m_input.id, &kinds::OldCopy::replacement);
        if (displaced == own.old.end() || displaced->copy.node == own.current.node)
            return;
        const Objects siblings = kinds::siblingsOf(m_state, volume);
        const bool mayMove = std::ranges::none_of(
            siblings, [this](const ObjectPtr &each) { return isPinned(each); });
        for (const ObjectPtr &sibling : siblings) {
            auto place = kinds::VolumePlace::of(sibling->json);
            if (place.isNewerFormat ||
                std::ranges::count(m_record.parts, sibling->key.name, &ReplacedVolume::name) > 0 ||
                std::ranges::count(m_plan.writes, sibling, &PlaceWrite::volume) > 0)
                continue;
            const std::optional<QString> before = place.request;
            if (place.request == displaced->copy.node) // as after an earlier restore
                place.request.reset();
            if (mayMove && !place.request && place.current.node != own.current.node &&
                isAvailable(m_state, place.current.node, place.current.machineId))
                place.request = own.current.node;
            if (place.request != before)
                m_plan.writes.append({sibling, place});
        }
    }

    void awaitConversions()
    {
        bool isDue = false;
        m_plan.isBusy = false;
        for (const ReplacedVolume &part : m_record.parts) {
            const ObjectPtr volume = volumeOf(part);
            if (!volume)
                continue;
            m_plan.withStalePods.push_back(volume);
            gatherSiblings(*volume);
            const auto place = kinds::VolumePlace::of(volume->json);
            // One that cannot be converted runs on one copy, and health says why.
            if (place.isBlocked ||
                kinds::shouldBeReplicated(m_state, *volume) == kinds::isReplicated(*volume))
                continue;
            isDue = true;
            m_plan.isBusy |= place.move && place.move->target.node == place.current.node;
        }
        if (!m_plan.isBusy && (!isDue || m_input.idleMs > kConversionPatienceMs))
            advance(Replacement::Done);
    }

    void handOverCopies()
    {
        for (const ReplacedVolume &part : m_record.parts) {
            const ObjectPtr volume = volumeOf(part);
            auto place = kinds::VolumePlace::of(volume ? volume->json : QJsonObject());
            // Its node may be about to delete the object, and with it the list of old copies.
            if (!volume || kinds::isReclaimable(*volume) || place.isNewerFormat) {
                m_plan.orphans.append(part);
            } else if (std::ranges::count(place.old, part.copy(), &kinds::OldCopy::copy) == 0) {
                QD_INVARIANT(place.current != part.copy(), "an abandoned copy was never current");
                place.old.append(
                    {part.copy(), m_record.isUnique ? Fate::Outdated : Fate::Redundant, part.point,
                     int(!part.point.isEmpty())});
                m_plan.writes.append({volume, place});
            }
        }
        advance(Replacement::Failed);
    }

    const State &m_state;
    const ReplacementInput &m_input;
    const Replacement &m_record = m_input.record;
    ReplacementPlan m_plan;
};

} // namespace

ReplacementPlan planReplacement(const State &state, const ReplacementInput &input)
{
    const ReplacementPlan plan = ReplacementPlanner(state, input).run();
    QD_INVARIANT(
        plan.switches.isEmpty() || input.record.stage == Replacement::Switching,
        "no volume switches while the replacement can be abandoned");
    return plan;
}

QList<PlaceWrite> planReleases(const State &state, const QMap<QString, Replacement> &records)
{
    QList<PlaceWrite> releases;
    for (const auto &[key, volume] : state.all(kinds::kVolume)) {
        auto place = kinds::VolumePlace::of(volume->json);
        if (!place.holder.isEmpty() && !records.value(place.holder).mayHold()) {
            place.holder.clear();
            releases.append({volume, place});
        }
    }
    return releases;
}

} // namespace qd::volumes
