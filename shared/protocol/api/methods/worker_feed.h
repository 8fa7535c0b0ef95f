// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"

namespace qd::api {

struct FeedRequest {
    int version = 0;
    QD_FIELDS(version)
};
inline constexpr Method<FeedRequest, RawBytes> kWorkerFeed{
    "worker.feed", Access::Worker,
    "Exchange the worker's part of the store, its changes, and the worker's writes.", Effect::Read};

struct OmahaMessage {
    QByteArray xml;
    QD_FIELDS(xml)
};
inline constexpr Method<OmahaMessage, OmahaMessage> kWorkerUpdateCheck{
    "worker.updateCheck", Access::Worker, "Pass a worker's Omaha request to the update server.",
    Effect::Read};

} // namespace qd::api
