// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/json.h"

#include <limits>

/// The controls of the Pod Security Standards, with Kubernetes' wording and order. Pure.
namespace qd::kube::admission::podsecurity {

enum class Level { Privileged, Baseline, Restricted };

constexpr qint64 kLatestVersion = std::numeric_limits<qint64>::max();

struct Standard {
    Level level = Level::Privileged;
    qint64 version = kLatestVersion; ///< the x of "v1.x"

    bool operator==(const Standard &) const = default;
};

/// A list in `detail` has at most kMaxListed items of at most kMaxItemLength characters.
struct Violation {
    static constexpr qsizetype kMaxListed = 20;
    static constexpr qsizetype kMaxItemLength = 160;

    QString reason;
    QString detail;
};

/// At most one for each control, in time linear in the size of `pod`, which may be a template.
QList<Violation> findViolations(Standard standard, const QJsonObject &pod);

/// Init, regular and ephemeral containers, in that order.
QList<QJsonObject> everyContainer(const QJsonObject &pod);

} // namespace qd::kube::admission::podsecurity
