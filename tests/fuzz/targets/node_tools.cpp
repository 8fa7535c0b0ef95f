// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/tracing/activity.h"
#include "agent/kube/kubelet/engine/static_manifest.h"
#include "shared/os/socket_table.h"
#include "shared/protocol/api/json_lines.h"
#include "shared/protocol/tracing/report.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {

/// The input is read as a filter, a trace file, a line of bpftrace, a static pod's manifest and a
/// socket table.
Target nodeToolsTarget()
{
    const auto seeds = [] {
        api::TraceFrame frame{.version = api::kTraceVersion, .intervalMs = 1000};
        frame.records = {{.type = "process", .name = "sh", .cpuMs = 5, .bytes = 9}};
        const QByteArray pod =
            "{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: a, "
            "image: b}]}}";
        return QByteArrayList{
            "not (proc.name in (a, 'b c') or fd.port>=80) and fd.name exists",
            api::toJsonLine(frame), "0: 0100007F:0035 00000000:0000 07 0:0 00:0 0 101 0 153",
            R"({"type": "printf", "data": "open 0 5 19 1 6 0 7 8 -2|cat            /etc/hosts"})",
            pod};
    };
    const auto run = [](const QByteArray &input) {
        const auto filter = tracing::parseFilter(QString::fromUtf8(input));
        const auto frames = tracing::decodeTraceFile(input);
        const auto event = tracing::ProbeDecoder().decode(input);
        const auto manifest = kube::kubelet::parseStaticManifest("a.yaml", input, "node");
        const api::TraceRecord record = event.value_or(tracing::Observed()).record;
        QStringList lines{tracing::eventLine(1, record, true), tracing::commandLine(record, true)};
        for (const tracing::Chisel &chisel : tracing::chisels()) {
            tracing::Ranking ranking(chisel, true);
            for (const api::TraceFrame &frame : frames.value_or(QList<api::TraceFrame>()))
                ranking.add(frame);
            lines += ranking.lines();
        }
        QByteArray way = os::parseProcSockets(input).isEmpty() ? "0" : "1";
        for (const bool taken :
             {bool(filter), filter && (*filter)(record), bool(frames), bool(event), bool(manifest)})
            way += taken ? '1' : '0';
        return Finding{lines.join(u' ').contains(u'\n') ? "a name breaks a line" : "", way};
    };
    return {"node-tools", seeds, run};
}

} // namespace qd::fuzz
