// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/server/engine/route.h"
#include "agent/kube/stats/engine/exposition.h"

#include <array>

namespace qd::kube::server {

/// Counts the requests for resources, with the names and labels of kube-apiserver.
class RequestMetrics {
public:
    /// Further combinations of labels are counted together, without labels.
    static constexpr size_t kMaxSeries = 2048;

    /// The values of a request's labels.
    static QString seriesOf(const Route &route, const QByteArray &method);
    /// The duration ends with the response's status.
    void record(const QString &series, int status, qint64 durationMs);
    /// Also counts the objects in `state`.
    void addTo(Exposition &page, const State &state) const;

private:
    static constexpr std::array<qint64, 10> kBoundsMs{5,   25,   50,   100,    200,
                                                      400, 1000, 5000, 30'000, 60'000};
    struct Series {
        std::map<int, quint64> byStatus;
        std::array<quint64, kBoundsMs.size() + 1> buckets{};
        qint64 totalMs = 0;
    };
    std::map<QString, Series> m_series;
};

} // namespace qd::kube::server
