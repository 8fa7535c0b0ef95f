// SPDX-License-Identifier: GPL-3.0-or-later
pragma Singleton
import QtQuick

// How numbers are written. (A regular expression that groups digits writes each comma twice in
// Qt 6.4.)
QtObject {
    // A name that a cluster gave, where there is room for one line.
    function oneLine(text: string): string {
        return text.split(/[\n\r\t\u2028\u2029]/).join(" ");
    }
    // "512 B", "1.4 KiB", "40.0 MiB"
    function bytes(count: var): string {
        const units = ["B", "KiB", "MiB", "GiB", "TiB"];
        let number = Number(count);
        let unit = 0;
        for (; number >= 1024 && unit < units.length - 1; ++unit)
            number /= 1024;
        return number.toFixed(unit === 0 ? 0 : 1) + " " + units[unit];
    }
    // A span of whole seconds: "42 s", "3 min 05 s", "2 h 07 min", "5 d 3 h".
    function span(seconds: real): string {
        const s = Math.max(0, Math.floor(seconds));
        const padded = number => String(Math.floor(number)).padStart(2, "0");
        if (s < 60)
            return qsTr("%1 s").arg(s);
        if (s < 3600)
            return qsTr("%1 min %2 s").arg(Math.floor(s / 60)).arg(padded(s % 60));
        if (s < 86400)
            return qsTr("%1 h %2 min").arg(Math.floor(s / 3600)).arg(padded(s % 3600 / 60));
        return qsTr("%1 d %2 h").arg(Math.floor(s / 86400)).arg(Math.floor(s % 86400 / 3600));
    }
    // "18 Dec 2025, 19:20:11" of milliseconds since 1970; nothing for none.
    function moment(ms: var): string {
        return ms ? Qt.formatDateTime(new Date(ms), qsTr("d MMM yyyy, HH:mm:ss")) : "";
    }
    // The translated name of a Raft role or an access role.
    function role(name: string): string {
        return ({
            "leader": qsTr("leader"),
            "follower": qsTr("follower"),
            "candidate": qsTr("candidate"),
            "learner": qsTr("learner"),
            "proxy": qsTr("proxy"),
            "lost": qsTr("lost"),
            "admin": qsTr("admin"),
            "operator": qsTr("operator"),
            "viewer": qsTr("viewer")
        })[name] ?? name;
    }
    // Whole numbers, also those that come as text because they are beyond 2^53: "18,442".
    function grouped(number: var): string {
        return Number(number).toLocaleString(Qt.locale("en_US"), "f", 0);
    }
}
