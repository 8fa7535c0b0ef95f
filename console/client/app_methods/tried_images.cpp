// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_methods/tried_images.h"

namespace qd::applications {
namespace {

/// The attempt's error, which is empty after a success. Absent if it has changed nothing.
std::optional<QString> outcomeOfAttempt(const TriedImage &attempt, const TriedImages::Past &past)
{
    const deploy::Deployment &last = past.last;
    if (attempt.after == last.id && !last.id.isEmpty())
        return std::nullopt;
    // Another attempt would be refused again, and so hold up the other services' updates.
    if (last.code == deploy::kOtherMajor && last.options.keepsMajor &&
        last.cause.section(u':', 0, 0).section(u'/', 1) == attempt.service)
        return last.cause.section(": ", 1);
    if (last.options.pullsNewest && !last.options.onlyPrepares &&
        last.phase != deploy::phase::kRefused)
        return last.hasSucceeded() ? QString() : last.summary();
    // Its record has been replaced or dismissed, if it ever had one.
    const auto fate = deploy::fateOf(past.history, attempt.base, deploy::kUpdateNote);
    if (fate == deploy::RevisionFate::Unrecorded)
        return std::nullopt;
    return QString(fate == deploy::RevisionFate::RolledBack ? "Rolled back" : "");
}

} // namespace

const TriedImage *TriedImages::find(const QString &service, const QString &digests) const
{
    const auto found = std::ranges::find(items, service, &TriedImage::service);
    return found != items.end() && found->digests == digests ? &*found : nullptr;
}

void TriedImages::begin(const QString &service, const QString &digests, const Past &past)
{
    Q_ASSERT(!find(service, digests));
    items.removeIf([&service](const TriedImage &each) { return each.service == service; });
    items.append({service, digests, past.last.id, {}, past.history.value(0).number});
}

void TriedImages::settle(const Past &past)
{
    Q_ASSERT(!past.last.isRunning());
    for (TriedImage each : std::exchange(items, {})) {
        const auto error = each.after ? outcomeOfAttempt(each, past) : each.error;
        if (!error)
            continue;
        each.error = *error;
        each.after.reset();
        items.append(each);
    }
}

} // namespace qd::applications
