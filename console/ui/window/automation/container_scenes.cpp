// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/ui/window/automation/scene_parts.h"

namespace qd::window {
namespace {

/// Selects the first container that matches `filter`, and continues with `acts`.
Scene withContainer(const char *name, const char *filter, const QStringList &acts)
{
    const QStringList select{"await running", "key /",           QStringLiteral("type ") + filter,
                             "key Return",    "key Down",        "key /",
                             "key Escape",    "await Details of"};
    return at(name, "normal", "containers", select + acts);
}

} // namespace

QList<Scene> containerScenes()
{
    return {
        at("containers", "normal", "containers", {"await running"}),
        withContainer("containers-overview", "web-1", {}),
        withContainer("containers-logs", "web-1", {"key 2", "await GET /healthz"}),
        withContainer("containers-usage", "web-1", {"key 3", "await CPU, now"}),
        withContainer("containers-inspect", "web-1", {"key 4", "await Hostname"}),
        withContainer("containers-shell", "web-1", {"key F", "key 5", "await nginx.conf"}),
        withContainer("containers-trace", "web-1", {"key 6", "await nginx -s reload"}),
        withContainer("containers-remove", "web-1", {"key Delete", "await owns this container"}),
        at("containers-selection", "normal", "containers",
           {"await running", "key Down", "key Shift+Down", "key Shift+Down", "key Menu",
            "await 3 selected"}),
        at("containers-run", "normal", "containers", {"key N", "await Restart policy"}),
        at("containers-hostile", "hostile", "containers", {"await last known", "key Down"}),
        at("containers-empty", "empty", "containers", {"await No containers"}),
        at("pods", "normal", "pods",
           {"await billing", "key ]", "await CrashLoopBackOff", "key Down", "key Down", "key Down",
            "key Down", "key Down", "await password authentication failed"}),
        at("pods-graph", "normal", "pods",
           {"await billing", "key ]", "key ]", "key ]", "key ]", "await service/web"}),
        at("images", "normal", "images", {"await copies", "key Down"}),
        at("images-signed", "normal", "images",
           {"await copies", "key Down", "key Down", "key Down", "key Down", "key Down", "key Down",
            "key Down", "key Down", "key Down", "key Down"}),
        at("images-import", "normal", "images", {"key I", "await docker save"}),
        at("network", "normal", "network", {"await nodes ready", "key T", "await paths"}),
        at("network-policy", "normal", "network",
           {"await nodes ready", "key C", "type shop/web", "key Tab", "type shop/db", "key Tab",
            "type 5432", "key Return", "await Allowed"}),
        at("network-hostile", "hostile", "network", {"await nodes ready", "key T", "await paths"})};
}

} // namespace qd::window
