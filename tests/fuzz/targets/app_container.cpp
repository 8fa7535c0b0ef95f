// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/rkt/engine/discovery.h"
#include "agent/containers/rkt/engine/openpgp.h"
#include "agent/containers/rkt/engine/pod_plan.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {
namespace {

Finding parseAppContainerInput(const QByteArray &input)
{
    QByteArray way;
    const auto note = [&way](const auto &result) {
        way += result ? "ok " : result.error().message.left(12).toUtf8();
        return result;
    };
    QStringList warnings;
    if (const auto image = note(appc::parseImageManifest(input, &warnings))) {
        if (!appc::parseImageManifest(appc::manifestJson(api::toMap(*image))))
            return {"the manifest does not survive encoding", {}};
        qd::ignore(note(
            appc::planApp({}, {}, image->app.value_or(appc::App()), image->acVersion, warnings)));
    }
    if (const auto pod = note(appc::parsePodManifest(input, &warnings))) {
        const appc::PodApp &first = pod->apps.first();
        qd::ignore(note(
            appc::planApp(*pod, first, first.app.value_or(appc::App()), pod->acVersion, warnings)));
        qd::ignore(note(appc::planPorts(*pod)));
    }
    for (const auto &key : note(appc::parsePublicKeys(input)).value_or(QList<appc::PublicKey>())) {
        const auto again = appc::parsePublicKeys(appc::armoredKey(key));
        if (!again || again->first().fingerprint != key.fingerprint)
            return {"the key does not survive its armor", {}};
        qd::ignore(note(appc::checkValidity(
            key.packets, {{}, key.fingerprint}, QDateTime::fromSecsSinceEpoch(1 << 30))));
    }
    qd::ignore(note(appc::parseImageName(input)));
    qd::ignore(note(appc::parseVerification(input, true)));
    return {
        {}, way + QByteArray::number(appc::parseDiscoveryPage(input, {"a.test/b"}).images.size())};
}

QByteArrayList appContainerSeeds()
{
    const QByteArray app =
        R"("app":{"exec":["/a"],"user":"0","group":"0","isolators":[{"name":"resource/cpu",)"
        R"("value":{"limit":"5m"}}],"ports":[{"name":"p","protocol":"tcp","port":80,"count":2}]})";
    return {
        R"({"acKind":"ImageManifest","acVersion":"0.7.1","name":"a.test/b",)" + app + '}',
        R"({"acKind":"PodManifest","acVersion":"0.7.1","ports":[{"name":"p","hostPort":1}],)"
        R"("apps":[{"name":"a","image":{"id":"sha512-00"},)" +
            app + "}]}",
        "\xc6\3\4ab\xcd\1u\xb8\2\4c",
        appc::armoredKey({.packets = "\xc6\3\4ab"}),
        "a.test/b:1,os=linux",
        "[GNUPG:] GOODSIG 1 Lin\n[GNUPG:] VALIDSIG A 0 0 0 4 0 1 10 00 A\n",
        R"(<meta name="ac-discovery" content="a.test https://a.test/{name}-{version}.{ext}">)"};
}

} // namespace

Target appContainerTarget()
{
    return {"app-container", appContainerSeeds, parseAppContainerInput};
}

} // namespace qd::fuzz
