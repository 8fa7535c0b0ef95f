// SPDX-License-Identifier: GPL-3.0-or-later
#include "scene_parts.h"

namespace qd::window {

QList<Scene> updateScenes()
{
    return {
        at("updates", "normal", "updates", {"await nodes run"}),
        at("updates-nodes", "normal", "updates", {"click button node-3", "await Priority"}),
        at("updates-releases", "normal", "updates",
           {"key 3", "await Other machines", "key Down", "await SHA-256"}),
        at("updates-lock", "normal", "updates", {"key 4", "await Unlock"}),
        at("updates-cloud-config", "normal", "updates",
           {"key 5", "click button Load from node", "await Line 9"}),
        at("updates-hostile", "hostile", "updates", {"await halted"}),
        at("updates-empty", "empty", "updates", {"await No release"})};
}

} // namespace qd::window
