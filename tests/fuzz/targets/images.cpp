// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/engine/documents.h"
#include "agent/containers/images/engine/records.h"
#include "agent/containers/images/engine/reference.h"
#include "agent/containers/images/engine/registries.h"
#include "shared/base/retry_after.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {
namespace {

const QByteArray kDigest = "sha256:" + QByteArray(64, 'a');

/// Checks that both spellings of an accepted name mean the same image, and are safe as arguments.
Finding parseImageName(const QByteArray &input)
{
    const auto reference = images::parseReference(QString::fromUtf8(input));
    if (!reference)
        return {{}, reference.error().cause->message.toUtf8()};
    for (const QString &name : {reference->fullName(), reference->shortName()}) {
        if (images::parseReference(name) != reference.value())
            return {"the name changes when it is parsed again: " + name, {}};
        if (name.startsWith(u'-') || name.contains(u' ') || name.contains(u"/."))
            return {"an unsafe name is accepted: " + name, {}};
    }
    return {{}, QByteArray::number(reference->shortName().count(u'/'))};
}

Finding parseImageDocument(const QByteArray &input)
{
    QByteArray way;
    const auto note = [&way](const auto &result) {
        way += result ? "ok " : result.error().code.toLatin1() + ' ';
        return result;
    };
    if (const auto manifest = note(images::parseManifest(input))) {
        if (images::parseManifest(images::ociManifest(*manifest)) != *manifest)
            return {"the manifest does not survive encoding", {}};
    }
    if (const auto catalog = note(images::decodeCatalog(input))) {
        const auto again = images::decodeCatalog(images::encodeRecord(*catalog));
        if (!again || again->images != catalog->images)
            return {"the catalog does not survive encoding", {}};
    }
    const auto named = [](const auto &archived) { return images::assignNames(archived, {}); };
    qd::ignore(note(images::parseDockerArchiveIndex(input).and_then(named)));
    qd::ignore(note(images::parseOciArchiveIndex(input).and_then(named)));
    qd::ignore(note(images::parseConfiguration(input)));
    qd::ignore(note(images::decodeNodeRecord(input)));
    qd::ignore(note(images::decodeCredentials(input)));
    qd::ignore(note(images::decodeLayerRecord(input)));
    const images::Reference reference{"a.example.org", "team/web", "1", {}};
    if (const auto sources = note(images::pullSources({input}, reference));
        sources && sources->isEmpty())
        return {"registries.conf leaves no source", {}};
    way += QByteArray::number(images::parseChallenge(input).contains("realm"));
    way += QByteArray::number(images::matchingSecrets({{input, "auth"}}, reference).size());
    const auto delay = retryAfterSeconds(input, QDateTime::fromSecsSinceEpoch(1'800'000'000));
    if (delay && (*delay < 0 || *delay > 7 * 86'400))
        return {"Retry-After exceeds its limits", {}};
    way += QByteArray::number(delay.has_value());
    return {{}, way};
}

QByteArrayList imageNameSeeds()
{
    return {
        "busybox", "docker.io/library/busybox:1.36", "localhost:5000/a/b__c:v1.0",
        "[::1]:5000/web@" + kDigest, "quay.io/coreos/etcd:v2@" + kDigest};
}

QByteArrayList imageDocumentSeeds()
{
    const images::Blob blob{kDigest, 100, false};
    return {
        images::ociManifest({blob, {blob, {kDigest, 7, true}}}),
        images::ociIndex(blob),
        "[[registry]]\nlocation = 'a.example.org'\nmirror = [{location = 'm.io', insecure = true}]",
        R"(Bearer realm="https://example.org/token",service=registry)",
        "https://*.example.org/v2/team",
        "3600",
        "Fri, 15 Jan 2027 09:00:00 GMT",
        images::encodeRecord(images::LayerRecord{1, 2, 3, {{kDigest, "4"}}}),
        R"([{"Config":"c.json","RepoTags":["web:1","quay.io/a/b:2"],"Layers":["l.tar"]}])",
        R"({"os":"linux","created":"2023-06-10T00:00:00Z","rootfs":{"diff_ids":["x"]}})",
        images::encodeRecord(images::CatalogRecord{1, {{"web:1", kDigest, kDigest, 5, 6}}}),
        images::encodeRecord(
            images::NodeRecord{1, {{"web:1", kDigest, 1, 2, 3}}, {{"a:1", kDigest}}})};
}

} // namespace

Target imageNameTarget()
{
    return {"image-name", imageNameSeeds, parseImageName};
}

Target imageDocumentTarget()
{
    return {"image-document", imageDocumentSeeds, parseImageDocument};
}

} // namespace qd::fuzz
