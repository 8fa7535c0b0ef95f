// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/health/engine/metrics.h"

#include <map>

namespace qd::health {

QByteArray metricsText(const Problems &problems)
{
    QByteArray text = "# HELP quarterdeck_health_status 1 for the cluster's current status.\n"
                      "# TYPE quarterdeck_health_status gauge\n";
    const QString current = statusOf(problems);
    for (const QByteArray status : {"healthy", "unknown", "warning", "degraded"}) {
        text += "quarterdeck_health_status{status=\"" + status + "\"} " +
                (current == QLatin1String(status) ? "1\n" : "0\n");
    }
    text += "# HELP quarterdeck_health_problems The number of problems, by rule and severity.\n"
            "# TYPE quarterdeck_health_problems gauge\n";
    std::map<QByteArray, qint64> counts;
    for (const HealthProblem &problem : problems) {
        // A label is never text that another node has chosen.
        const QByteArray rule = problem.rule.toUtf8();
        const QByteArray known = findRule(rule.toStdString()) ? rule : "check.other";
        const char *severity =
            std::array{"unknown", "warning", "error"}.at(size_t(problem.severity));
        counts["rule=\"" + known + "\",severity=\"" + severity + '"'] += problem.count;
    }
    for (const auto &[labels, count] : counts)
        text += "quarterdeck_health_problems{" + labels + "} " + QByteArray::number(count) + '\n';
    return text;
}

} // namespace qd::health
