// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/client/engine/record.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {
namespace {

/// Reads the input as the engine's record, and reconciles it with each state of the passive slot.
Finding readUpdateRecord(const QByteArray &input)
{
    using namespace update;
    if (const auto job = client::parseJob(client::PackageJob::Reverted, input)) {
        client::Record record;
        client::concludeJob(record, *job, {});
        const bool isSkipped = record.skippedVersions == QStringList(job->to);
        return {isSkipped ? "" : "a reverted package version is not skipped", "job"};
    }
    const auto parsed = client::parseRecord(input);
    if (!parsed)
        return {{}, parsed.error().code.toLatin1()};
    const QByteArray encoded = client::encodeRecord(*parsed);
    if (encoded.size() <= client::kMaxRecordBytes &&
        client::parseRecord(encoded).value_or(client::Record()) != *parsed)
        return {"a record does not survive encoding", {}};

    QByteArray path;
    for (const BootFlags flags : {BootFlags{}, {2, 1, false}, {2, 0, false}, {1, 0, true}}) {
        client::DiskView disk;
        disk.running.partition.attributes = BootFlags{1, 0, true}.intoAttributes(0);
        disk.other.partition.attributes = flags.intoAttributes(0);
        disk.other.manifest = Manifest{.version = "2.0.0"};
        disk.isOtherNext = flags.tries > 0;
        client::Record record = *parsed;
        int events = 0;
        while (client::reconcile(record, disk, "1.0.0")) {
            if (++events > 3)
                return {"reconciling does not settle", {}};
        }
        path += char('0' + events);
    }
    return {{}, path};
}

QByteArrayList updateRecordSeeds()
{
    using namespace update;
    const client::Record full{
        "1.0.0",
        "2.0.0",
        {"2.0.0", "ab", 7, true, "h"},
        {"3.0.0"},
        "3.0.0",
        "r",
        omaha::Event{3, 0, 54, "3.0.0", "reason"}};
    return {client::encodeRecord({}), client::encodeRecord(full), "1 1.0.0 1.0.0+git2 645\n"};
}

} // namespace

Target updateRecordTarget()
{
    return {"update-record", updateRecordSeeds, readUpdateRecord};
}

} // namespace qd::fuzz
