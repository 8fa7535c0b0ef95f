// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/object_summary.h"

namespace qd::models {

/// Why a pod is not running and ready. Pure.
struct PodDiagnosis {
    Q_DECLARE_TR_FUNCTIONS(PodDiagnosis)
public:
    QString title; ///< empty if nothing is wrong
    QString text;
    Tone::Value tone = Tone::Warn;
    QString logContainer;     ///< the container whose last lines explain it, if any
    bool logPrevious = false; ///< the lines of its previous run

    /// `events` are the pod's, newest first.
    static PodDiagnosis of(const QJsonObject &pod, const QList<QJsonObject> &events = {});
};

} // namespace qd::models
