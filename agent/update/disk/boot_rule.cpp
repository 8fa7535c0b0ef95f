// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/disk/boot_rule.h"

#include <algorithm>
#include <set>

namespace qd::update {
namespace {

constexpr int kPriorityShift = 48;
constexpr int kTriesShift = 52;
constexpr int kSuccessfulShift = 56;
constexpr int kMaxFlagValue = 15;

} // namespace

BootFlags BootFlags::fromAttributes(quint64 attributes)
{
    return {
        int(attributes >> kPriorityShift & kMaxFlagValue),
        int(attributes >> kTriesShift & kMaxFlagValue), (attributes >> kSuccessfulShift & 1) != 0};
}

quint64 BootFlags::intoAttributes(quint64 attributes) const
{
    return (attributes & ~(quint64(0x1ff) << kPriorityShift)) |
           quint64(priority & kMaxFlagValue) << kPriorityShift |
           quint64(tries & kMaxFlagValue) << kTriesShift | quint64(successful) << kSuccessfulShift;
}

std::optional<qsizetype> chooseBoot(const QList<BootFlags> &all)
{
    std::optional<qsizetype> best;
    for (qsizetype i = 0; i < all.size(); ++i) {
        if (all[i].isBootable() && (!best || all[i].priority > all[*best].priority))
            best = i;
    }
    return best;
}

QList<BootFlags> prioritized(QList<BootFlags> all, qsizetype index)
{
    all[index].priority = 0;
    std::set<int> levels{0};
    for (const BootFlags &flags : std::as_const(all))
        levels.insert(flags.priority);
    for (BootFlags &flags : all) {
        const int rank = int(std::distance(levels.begin(), levels.find(flags.priority)));
        flags.priority = std::min(rank, kMaxFlagValue - 1);
    }
    all[index].priority = std::min(int(levels.size()), kMaxFlagValue);
    return all;
}

} // namespace qd::update
