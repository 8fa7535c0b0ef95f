// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/applications/tried_images.h"

namespace qd::applications {

const TriedImage *TriedImages::find(const QString &service, const QString &digests) const
{
    const auto found = std::ranges::find(items, service, &TriedImage::service);
    return found != items.end() && found->digests == digests ? &*found : nullptr;
}

void TriedImages::begin(
    const QString &service, const QString &digests, const deploy::Deployment &last)
{
    Q_ASSERT(!find(service, digests));
    items.removeIf([&service](const TriedImage &each) { return each.service == service; });
    items.append({service, digests, last.id});
}

void TriedImages::settle(const deploy::Deployment &last)
{
    Q_ASSERT(!last.isRunning());
    items.removeIf([&last](const TriedImage &each) {
        return each.after && (each.after == last.id || last.phase == deploy::phase::kRefused);
    });
    for (TriedImage &each : items) {
        if (each.after && !last.hasSucceeded())
            each.error = last.summary();
        each.after.reset();
    }
}

} // namespace qd::applications
