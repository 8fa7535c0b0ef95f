// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/streams/session.h"

/// Each function takes over a validated request. Destroying `parent` ends the response.
namespace qd::kube::streams {

void serveLog(
    const StreamRequest &request, const http::Answer &answer, const Opener &opener, QObject *parent,
    const http::Request &headers = {});
/// For exec and attach.
void serveExec(
    const StreamRequest &request, Upgrade upgrade, const http::Answer &answer, const Opener &opener,
    QObject *parent);
void servePortForward(
    const StreamRequest &request, Upgrade upgrade, const http::Answer &answer, const Opener &opener,
    QObject *parent);

/// Responds with a Status.
void sendError(const http::Answer &answer, const Error &error);

} // namespace qd::kube::streams
