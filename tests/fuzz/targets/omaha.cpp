// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/server/engine/catalog.h"
#include "agent/update/server/engine/payload.h"
#include "agent/update/server/engine/policy.h"
#include "tests/fuzz/target.h"
#include "tests/support/crau_payload.h"

namespace qd::fuzz {
namespace {

using namespace update;

const server::Catalog &omahaCatalog()
{
    static const server::Catalog catalog = [] {
        server::Catalog made;
        const server::ReleaseRecord release{
            "2.0.0", "b", server::kCrauFormat, 1, QString(64, 'a'), {}, 1, {}, {}, {"n"}};
        return server::addRelease(made, release, "stable").map([&] { return made; }).value();
    }();
    return catalog;
}

Finding readCrauPayload(const QByteArray &input)
{
    const auto blobs = server::parsePayload(input, input.size());
    if (!blobs)
        return {{}, blobs.error().text().left(24).toUtf8()};
    const bool isInside = std::ranges::all_of(*blobs, [&input](const server::PayloadBlob &blob) {
        return blob.offset >= server::kPayloadHeaderBytes &&
               blob.offset + blob.sizeBytes <= input.size();
    });
    return {isInside ? "" : "a blob lies outside the payload", "payload"};
}

/// The input is a request, a response, a payload or a stored record. Any request gets a valid
/// response.
Finding readOmaha(const QByteArray &input)
{
    if (input.startsWith("CrAU"))
        return readCrauPayload(input);
    const server::GroupRecord &group = omahaCatalog().groups.last();
    if (const auto stored = server::decodeRecord<server::Catalog>(input))
        return {{}, "catalog " + QByteArray::number(stored->releases.size())};
    if (const auto response = omaha::parseResponse(input)) {
        const auto again = omaha::parseResponse(omaha::encode(*response));
        return {again && *again == *response ? "" : "a response does not round-trip", "response"};
    }
    const auto inquiry = omaha::parseRequest(input).and_then([](const omaha::Request &request) {
        return server::makeInquiry(request, server::Origin::External, "address");
    });
    if (!inquiry)
        return {{}, inquiry.error().text().left(30).toUtf8()};
    server::Ledger ledger = server::currentLedger(group, {});
    server::decide(omahaCatalog(), group, ledger, *inquiry, 1);
    const omaha::Response response = server::decide(omahaCatalog(), group, ledger, *inquiry, 2);
    if (!omaha::parseResponse(omaha::encode(response)))
        return {"the response is invalid", {}};
    if (server::encodeRecord(ledger).size() > 4096)
        return {"one request makes a large ledger", {}};
    return {{}, (response.checkStatus + response.reason.left(20)).toUtf8()};
}

QByteArrayList omahaSeeds()
{
    const omaha::Request request{
        .version = "1.0.0",
        .track = "stable",
        .board = "b",
        .machineId = "m",
        .hasUpdateCheck = true,
        .events = {{3, 0, 54, "2.0.0", "message"}, {13, 1}},
        .skippedVersions = {"1.5.0"}};
    const omaha::Update offer{"2.0.0", {"http://a/"}, "update.gz", 1, QByteArray(32, 'x')};
    return {
        omaha::encode(request), test::crauPayload({"one", "two"}, "signature"),
        omaha::encode(omaha::Response{.checkStatus = "ok", .update = offer}),
        server::encodeRecord(omahaCatalog())};
}

} // namespace

Target omahaTarget()
{
    return {"omaha", omahaSeeds, readOmaha};
}

} // namespace qd::fuzz
