// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/app_orders/deploy.h"
#include "shared/protocol/api/stored_record.h"
#include "shared/protocol/deployment/record.h"

/// Which images automatic updates have tried. Pure.
namespace qd::applications {

/// In the task's ConfigMap.
inline constexpr QLatin1String kTriedImagesKey("triedImages");
inline constexpr api::RecordFormat kTriedImagesFormat{"automatic updates", 1, 256 << 10};

/// The last attempt to update a service. It is stored before the deployment starts, so that no
/// crash can make the cluster deploy the same images twice.
struct TriedImage {
    QString service;
    QString digests; ///< of its containers' newer images
    /// The ID of the deployment before the attempt; absent once the outcome is known.
    std::optional<QString> after = {};
    QString error = {};
    int base = 0; ///< the revision before the attempt
    QD_FIELDS(service, digests, after, error, base)
};

struct TriedImages {
    struct Past {
        deploy::Deployment last; ///< it has ended, and may be someone else's
        QList<deploy::Revision> history;
    };

    QList<TriedImage> items;
    QD_FIELDS(items)

    const TriedImage *find(const QString &service, const QString &digests) const;
    void begin(const QString &service, const QString &digests, const Past &past);
    /// Gives the open attempts their outcome. One that has changed nothing is forgotten, because
    /// repeating it does no harm.
    void settle(const Past &past);
};

} // namespace qd::applications
