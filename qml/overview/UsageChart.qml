// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Charts
import Quarterdeck.Models

// One resource over time, with its current value, a readout and markers for events.
Item {
    id: chart

    // "cpu", "memory", "disk" or "network"
    required property string resource
    required property UsageHistoryModel model
    // Rows of RecentEvents.
    property var events: []
    property bool stale: false
    // Whether to compare the usage with the capacity.
    property bool withCapacity: true

    // The model's history, cut to the shortest of a few spans that contains all samples.
    readonly property var history: {
        const all = chart.model.history;
        const values = all.memoryBytes ?? [];
        const first = values.findIndex(value => value >= 0);
        const kept = [1 / 12, 1 / 6, 1 / 3, 2 / 3].map(share => Math.round(share * values.length))
            .find(count => first >= 0 && count >= values.length - first);
        const cut = {};
        for (const name of Object.keys(all))
            cut[name] = kept && all[name]?.length === values.length && name !== "warnings"
                      ? all[name].slice(-kept) : all[name];
        return cut;
    }
    readonly property var spec: ({
            "cpu": [qsTr("CPU"), "cpuCapacityMillicores", "cpuPressure", "cpuMillicores"],
            "memory": [qsTr("Memory"), "memoryCapacityBytes", "memoryPressure", "memoryBytes"],
            "disk": [qsTr("Disk"), "diskCapacityBytes", "ioPressure", "diskBytes"],
            "network": [qsTr("Network"), "", "", "receivedBytesPerSecond", "sentBytesPerSecond"]
        })[chart.resource]
    readonly property var lines: chart.spec.slice(3).map(name => chart.history[name] ?? [])
    readonly property int count: chart.lines[0].length
    readonly property real stepMs: (chart.history.stepSeconds ?? 10) * 1000
    readonly property real hours: chart.count * chart.stepMs / 3600000
    readonly property real capacity: chart.withCapacity ? chart.history[chart.spec[1]] ?? -1 : -1
    // CPU is a percentage of this: the capacity, or else one core.
    readonly property real fullMillicores: chart.capacity > 0 ? chart.capacity : 1000
    readonly property bool showsPercent: chart.resource === "cpu"
    readonly property real peak: Math.max(...chart.lines.map(line => Math.max(-1, ...line)))
    // A round number above the peak, or the capacity if the usage comes near it.
    readonly property real ceiling: {
        if (chart.capacity > 0 && chart.peak > chart.capacity * 0.4)
            return Math.max(chart.capacity, chart.peak);
        const wanted = Math.max(chart.peak * 1.4, 10);
        const unit = chart.resource === "cpu" ? chart.fullMillicores / 100
                   : Math.pow(1024, Math.floor(Math.log(wanted) / Math.log(1024)));
        const power = unit * Math.pow(10, Math.floor(Math.log10(wanted / unit)));
        return [1, 2, 3, 4, 6, 8, 10].map(step => step * power).find(step => step >= wanted);
    }
    // The newest sample can still be missing for a moment.
    readonly property int latest: chart.lines[0][chart.count - 1] >= 0 ? chart.count - 1
                                                                      : chart.count - 2
    readonly property real now: chart.lines[0][chart.latest] ?? -1
    // A node that shares its host's interfaces reports every rate but the network's.
    readonly property bool sharesNetwork: chart.resource === "network" && chart.peak < 0
        && (chart.history.cpuMillicores ?? []).some(value => value >= 0)
    readonly property string noData: chart.sharesNetwork
        ? qsTr("Not measured: the host's network is shared") : qsTr("No data")
    readonly property bool outdated: chart.stale || chart.model.error !== ""
    readonly property color lineColor: {
        if (chart.outdated)
            return Theme.neutral;
        return Theme.sources[{"cpu": 0, "memory": 2, "disk": 3, "network": 6}[chart.resource]];
    }
    readonly property var markers: chart.events.filter(event => {
        const index = chart.indexOf(event.time);
        return chart.count > 0 && index >= 0 && index < chart.count + 6;
    })
    readonly property int ticks: chart.width > 380 ? 5 : chart.width > 130 ? 3 : 2
    // The sample that the readout shows: under the pointer, or chosen with the arrow keys.
    property int keyIndex: -1
    readonly property int shownIndex: {
        if (!pointer.hovered)
            return chart.activeFocus ? chart.keyIndex : -1;
        const share = pointer.point.position.x / plot.width;
        return Math.round(Math.max(0, Math.min(1, share)) * (chart.count - 1));
    }

    function indexOf(time: real): real {
        return chart.count - 1 - (chart.history.end - time) / chart.stepMs;
    }
    function xOf(index: real): real {
        return Math.round((plot.width - 1) * Math.min(1, index / Math.max(1, chart.count - 1)));
    }
    function amount(value: real): string {
        if (!chart.showsPercent || !(value >= 0))
            return chart.absolute(value);
        const percent = 100 * value / chart.fullMillicores;
        return Number(percent.toFixed(percent < 10 ? 1 : 0)) + "%";
    }
    function absolute(value: real): string {
        if (!(value >= 0))
            return "–";
        if (chart.resource === "cpu")
            return value < 1000 ? value.toFixed(0) + "m" : value < 1050 ? qsTr("1 core")
                                : qsTr("%1 cores").arg(Number((value / 1000).toFixed(1)));
        const bytes = Format.bytes(value).replace(".0 ", " ");
        return chart.resource === "network" ? qsTr("%1/s").arg(bytes) : bytes;
    }
    function valueText(index: int): string {
        const [first, second] = chart.lines.map(line => line[index] ?? -1);
        if (first < 0)
            return chart.noData;
        if (second !== undefined)
            return qsTr("In %1, out %2").arg(chart.amount(first)).arg(chart.amount(second));
        if (chart.capacity <= 0 && !chart.showsPercent)
            return chart.amount(first);
        const whole = chart.showsPercent ? chart.fullMillicores : chart.capacity;
        return qsTr("%1 of %2").arg(chart.amount(first)).arg(chart.absolute(whole));
    }
    function readout(index: int): string {
        const time = new Date(chart.history.end - (chart.count - 1 - index) * chart.stepMs);
        const format = chart.hours > 1 ? "MM-dd HH:mm" : "HH:mm:ss";
        const lines = [Qt.formatDateTime(time, format), chart.valueText(index)];
        const pressure = chart.history[chart.spec[2]]?.[index] ?? -1;
        if (pressure >= 0)
            lines.push(qsTr("Pressure: %1%").arg((pressure / 100).toFixed(1)));
        const nodes = chart.history.reportingNodes?.[index] ?? -1;
        if (nodes >= 0 && nodes < chart.history.nodes)
            lines.push(qsTr("Only %1 of %2 nodes reported").arg(nodes).arg(chart.history.nodes));
        const near = chart.markers.filter(
            event => Math.abs(chart.xOf(chart.indexOf(event.time)) - chart.xOf(index)) <= 4);
        near.slice(0, 4).forEach(event => lines.push(Format.oneLine(event.message)));
        return lines.join("\n");
    }
    // The [first, last] ranges of the samples that lack some nodes.
    function partialRanges(): var {
        const ranges = [];
        (chart.history.reportingNodes ?? []).forEach((nodes, index) => {
            if (nodes < 0 || nodes >= chart.history.nodes)
                return;
            if (ranges.length > 0 && ranges[ranges.length - 1][1] === index - 1)
                ranges[ranges.length - 1][1] = index;
            else
                ranges.push([index, index]);
        });
        return ranges;
    }
    function moveReadout(direction: int): void {
        const from = chart.keyIndex < 0 ? chart.count : chart.keyIndex;
        const step = Math.max(1, Math.round(60000 / chart.stepMs));
        chart.keyIndex = Math.max(0, Math.min(chart.count - 1, from + direction * step));
    }

    objectName: chart.resource + "Chart"
    z: chart.shownIndex >= 0 ? 1 : 0
    activeFocusOnTab: true
    Accessible.role: Accessible.Chart
    Accessible.name: qsTr("%1: %2").arg(chart.spec[0]).arg(
        chart.shownIndex >= 0 ? chart.readout(chart.shownIndex) : chart.valueText(chart.latest))
    Keys.onLeftPressed: chart.moveReadout(-1)
    Keys.onRightPressed: chart.moveReadout(1)

    UiText {
        id: heading

        height: 20
        text: chart.spec[0]
        font.weight: Font.DemiBold
        Accessible.ignored: true
    }
    UiText {
        id: figure

        visible: heading.width + width + Theme.xs <= chart.width
        anchors.right: parent.right
        height: 20
        text: {
            if (chart.now < 0)
                return "";
            if (chart.capacity <= 0 && chart.showsPercent)
                return chart.valueText(chart.latest);
            if (chart.capacity <= 0)
                return chart.amount(chart.now + Math.max(0, chart.lines[1]?.[chart.latest] ?? 0));
            const percent = 100 * chart.now / chart.capacity;
            return percent.toFixed(percent < 10 ? 1 : 0) + "%";
        }
        color: chart.outdated ? Theme.textMuted : Theme.text
        font.pixelSize: Theme.heading
        font.weight: Font.DemiBold
        Accessible.ignored: true
    }
    UiText {
        id: caption

        y: 20
        width: parent.width
        height: visible ? 16 : 0
        visible: chart.withCapacity
        text: chart.peak < 0 ? "" : chart.outdated
                               ? qsTr("%1 (last known)").arg(chart.valueText(chart.latest))
                               : chart.valueText(chart.latest)
        color: Theme.textMuted
        font.pixelSize: Theme.caption
        Accessible.ignored: true
    }
    TimeChart {
        id: plot

        anchors.fill: parent
        anchors.topMargin: 36 + caption.height
        anchors.bottomMargin: 16
        bare: true
        filled: true
        ceiling: chart.ceiling
        samples: chart.count
        series: chart.lines.map(values => ({ values }))
        colors: [chart.lineColor, chart.outdated ? Theme.neutral : Theme.sources[4]]
        gridColor: chart.sharesNetwork ? "transparent" : Theme.line

        Repeater {
            model: chart.partialRanges()

            Rectangle {
                required property var modelData

                x: chart.xOf(modelData[0])
                width: Math.max(1, chart.xOf(modelData[1]) - x)
                height: plot.height
                color: Theme.neutral
                opacity: 0.14
            }
        }
        Repeater {
            model: chart.markers

            StateMark {
                required property var modelData

                x: chart.xOf(chart.indexOf(modelData.time)) - width / 2
                y: plot.height - height / 2 - 1
                z: tone
                scale: 0.7
                tone: modelData.tone === Tone.Neutral ? Tone.Busy : modelData.tone
            }
        }
        UiText {
            visible: chart.peak >= 0
            text: chart.amount(chart.ceiling)
            color: Theme.textMuted
            font.pixelSize: Theme.caption
            Accessible.ignored: true
        }
        NoteText {
            anchors.fill: parent
            anchors.topMargin: chart.sharesNetwork ? -10 - caption.height : 0
            anchors.bottomMargin: chart.sharesNetwork ? 0 : parent.height / 2
            visible: chart.peak < 0
            text: chart.model.error !== "" ? qsTr("Unavailable")
                                           : chart.count === 0 ? qsTr("Loading…") : chart.noData
            wrapMode: Text.Wrap
            horizontalAlignment: Text.AlignHCenter
            Accessible.ignored: true
        }
        HoverHandler {
            id: pointer
        }
        Rectangle {
            id: cursor

            visible: chart.shownIndex >= 0 && chart.count > 0
            x: chart.xOf(chart.shownIndex)
            width: 1
            height: parent.height
            color: Theme.textMuted
        }
        ChartNote {
            shown: cursor.visible
            // On the side of the cursor that has more space.
            at: cursor.x > plot.width / 2 ? cursor.x - width - Theme.xl : cursor.x
            room: plot.width
            text: shown ? chart.readout(chart.shownIndex) : ""
        }
    }
    Repeater {
        model: chart.count > 0 ? chart.ticks : 0

        UiText {
            required property int index
            readonly property real share: index / (chart.ticks - 1)

            x: Math.round((chart.width - width) * share)
            anchors.bottom: parent.bottom
            anchors.bottomMargin: -2
            text: Qt.formatDateTime(
                new Date(chart.history.end - (1 - share) * chart.count * chart.stepMs),
                chart.hours > 48 ? "MM-dd" : "HH:mm")
            color: Theme.textMuted
            font.pixelSize: Theme.caption
            Accessible.ignored: true
        }
    }
    FocusRing {
        shown: chart.activeFocus
        anchors.margins: -Theme.xs
    }
}
