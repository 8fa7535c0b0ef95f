// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/etcd_api/request_figures.h"

namespace qd::etcd {

namespace {

/// In the order of RequestFigures::kinds().
size_t kindOf(http::Method method, bool quorum)
{
    switch (method) {
    case http::Method::Delete:
        return 0;
    case http::Method::Head:
        return 2;
    case http::Method::Post:
        return 3;
    case http::Method::Put:
        return 4;
    default:
        return quorum ? 5 : 1;
    }
}

} // namespace

RequestFigures::Asked RequestFigures::begin(http::Method method, bool quorum)
{
    Asked out{kindOf(method, quorum), {}};
    ++m_kinds[out.kind].received;
    out.since.start();
    return out;
}

void RequestFigures::end(const Asked &asked, int status)
{
    Kind &kind = m_kinds[asked.kind];
    if (status >= 400)
        ++kind.failed[status];
    else
        kind.succeeded.add(asked.since.nsecsElapsed() / 1'000);
}

} // namespace qd::etcd
