// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// What the enabled extensions add up to, for the sidebar badge and the workspaces.
QtObject {
    id: status

    required property ScriptExtensions extensions
    readonly property var items: status.extensions.items
    readonly property AlertSilences silences: AlertSilences {
        profile: status.extensions.profile
    }
    // Each alert has its `extension`, `stale` if that is not running, and `silencedUntil` (or 0).
    // Errors come first.
    readonly property var alerts: status.items.reduce((all, item) => all.concat(
        Array.from(item.alerts).map(alert => Object.assign({
            "extension": item.key,
            "stale": item.state !== ScriptExtensions.Running,
            "silencedUntil": status.silences.endOf(Object.assign({"extension": item.key}, alert))
        }, alert))), []).sort((a, b) => a.severity.localeCompare(b.severity) || b.since - a.since)
    readonly property var unsilenced: status.alerts.filter(alert => alert.silencedUntil === 0)
    // {id, extension, title, columns} each.
    readonly property var views: status.items.reduce((all, item) => all.concat(
        Array.from(item.views).map(view => Object.assign({
            "id": item.key + ":" + view.title,
            "extension": item.key
        }, view))), [])
    readonly property int ruleCount: status.items.reduce((sum, item) => sum + item.rules.length, 0)
    readonly property var broken: status.items.filter(item => status.problemOf(item) !== "")
    readonly property bool starting: status.items.some(item => {
        return item.state === ScriptExtensions.Starting
            || Array.from(item.rules).some(rule => !rule.known);
    })
    readonly property int badge: status.unsilenced.length + status.broken.length

    function find(key: string): var {
        return status.items.find(item => item.key === key) ?? null;
    }
    function problemOf(item: var): string {
        const rule = Array.from(item.rules).find(one => one.problem !== "");
        return item.problem || (rule ? qsTr("%1: %2").arg(rule.title).arg(rule.problem) : "");
    }
    function toneOf(item: var): int {
        if (item.state === ScriptExtensions.Failed || item.state === ScriptExtensions.NotResponding)
            return Tone.Bad;
        if (status.problemOf(item) !== "")
            return Tone.Warn;
        return item.state === ScriptExtensions.Starting ? Tone.Busy : Tone.Good;
    }
    function labelOf(item: var): string {
        if (item.state === ScriptExtensions.Running)
            return status.problemOf(item) === "" ? qsTr("Running") : qsTr("Degraded");
        if (item.state === ScriptExtensions.Starting)
            return qsTr("Starting");
        return item.state === ScriptExtensions.Failed ? qsTr("Failed") : qsTr("Not responding");
    }
}
