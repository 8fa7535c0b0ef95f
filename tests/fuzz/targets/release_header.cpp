// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/disk/release_file.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {
namespace {

const update::KeyPair &releaseKeys()
{
    static const update::KeyPair keys = update::generateKeyPair().value();
    return keys;
}

const update::Manifest kSeedManifest{
    "1.2.3",
    update::kLocalBoard,
    100,
    QByteArray(64, 'a'),
    QDateTime::fromSecsSinceEpoch(1'800'000'000, Qt::UTC),
    "notes",
    {"runc 1.1"}};

Finding readReleaseHeader(const QByteArray &input)
{
    const QByteArray header = input.leftJustified(update::kHeaderBytes, 0);
    const auto parsed = update::parseHeader(header);
    const auto verified = update::verifyHeader(header, {releaseKeys().publicKey});
    if (verified && *verified != kSeedManifest)
        return {"a manifest that was never signed is accepted", {}};
    return {
        {},
        parsed ? QByteArray(verified ? "signed" : "parsed")
               : parsed.error().text().left(36).toUtf8()};
}

QByteArrayList releaseHeaderSeeds()
{
    return {update::signHeader(kSeedManifest, releaseKeys().privateKey).value().left(400)};
}

} // namespace

Target releaseHeaderTarget()
{
    return {"release-header", releaseHeaderSeeds, readReleaseHeader};
}

} // namespace qd::fuzz
