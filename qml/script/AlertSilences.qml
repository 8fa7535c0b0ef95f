// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck.Models

// One profile's alert silences, kept in the preferences. All instances for a profile agree.
QtObject {
    id: silences

    required property string profile
    readonly property string key: "script/silences-" + silences.profile
    readonly property int maxCount: 200
    readonly property int maxStoredLength: 1 << 20
    // {extension, title, id, subject, until} each. A null `id` silences the whole rule.
    property var active: []
    readonly property Timer expiry: Timer {
        onTriggered: silences.load()
    }
    readonly property Connections watcher: Connections {
        target: Preferences

        function onChanged(key: string): void {
            if (key === silences.key)
                silences.load();
        }
    }

    function covers(silence: var, alert: var): bool {
        return silence.extension === alert.extension && silence.title === alert.title
            && (silence.id === null || silence.id === alert.id);
    }
    // When the alert's last silence ends, in ms since 1970; 0 if it has none.
    function endOf(alert: var): real {
        return Math.max(0, ...silences.active.filter(one => silences.covers(one, alert))
                        .map(one => one.until));
    }
    // Returns false if there are too many silences.
    function add(alert: var, isForRule: bool, seconds: int): bool {
        const added = {
            "extension": alert.extension,
            "title": alert.title,
            "id": isForRule ? null : alert.id,
            "subject": isForRule ? "" : alert.subject,
            "until": Date.now() + seconds * 1000
        };
        const others = silences.active.filter(one => !silences.covers(added, one));
        if (others.length >= silences.maxCount)
            return false;
        silences.save(others.concat([added]));
        return true;
    }
    // Ends the silences that cover an alert, or one given silence.
    function remove(alert: var): void {
        silences.save(silences.active.filter(one => !silences.covers(one, alert)));
    }
    function save(list: var): void {
        Preferences.setValue(silences.key, JSON.stringify({"version": 1, "silences": list}));
    }
    // A damaged or newer value silences nothing.
    function read(): var {
        const text = Preferences.value(silences.key, "");
        try {
            const stored = text.length > silences.maxStoredLength ? null : JSON.parse(text);
            return stored?.version === 1 && Array.isArray(stored.silences) ? stored.silences : [];
        } catch (error) {
            return [];
        }
    }
    function load(): void {
        const now = Date.now();
        silences.active = silences.read().slice(0, silences.maxCount)
            .filter(one => one?.until > now);
        // Timers do not count the time in suspend, so the clock is checked every minute.
        silences.expiry.interval = Math.min(60000, ...silences.active.map(one => one.until - now));
        if (silences.active.length > 0)
            silences.expiry.restart();
    }

    onKeyChanged: silences.load()
    Component.onCompleted: silences.load()
}
