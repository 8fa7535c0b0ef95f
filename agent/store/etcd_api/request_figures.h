// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/duration_histogram.h"
#include "shared/net/http/message.h"

#include <QElapsedTimer>
#include <array>
#include <map>

namespace qd::etcd {

/// What clients asked of the keys API since the start, as etcd's metrics etcd_http_* count it:
/// whatever was understood and allowed, without watches.
class RequestFigures {
public:
    /// Up to 0.5 ms, 1 ms ... 2.048 s.
    using Times = DurationHistogramOf<500, 13>;
    struct Kind {
        const char *name; ///< a method; QGET: a GET that asks a majority
        quint64 received = 0;
        std::map<int, quint64> failed; ///< by the answer's status
        Times succeeded;
    };
    /// One that has no answer yet.
    struct Asked {
        size_t kind = 0;
        QElapsedTimer since;
    };

    Asked begin(http::Method method, bool quorum);
    void end(const Asked &asked, int status);
    const std::array<Kind, 6> &kinds() const { return m_kinds; }

private:
    std::array<Kind, 6> m_kinds{
        {{"DELETE", 0, {}, {}},
         {"GET", 0, {}, {}},
         {"HEAD", 0, {}, {}},
         {"POST", 0, {}, {}},
         {"PUT", 0, {}, {}},
         {"QGET", 0, {}, {}}}};
};

} // namespace qd::etcd
