// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/deploy/revisions.h"
#include "console/client/deploy/sources.h"
#include "shared/formats/kube/json.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {
namespace {

/// The input is read as a stored revision, and its `input` as the form.
Finding readDeployForm(const QByteArray &input)
{
    QJsonObject secret;
    kube::setAt(secret, "data.release", QString::fromLatin1(qCompress(input).mid(4).toBase64()));
    const auto revision = deploy::decodeRevision(secret);
    if (!revision)
        return {{}, revision.error().code.toUtf8()};
    deploy::Application app{"shop", "web", "form", {}, revision->application.input};
    const auto made = deploy::addFormObjects(app).and_then([&] { return deploy::addDomain(app); });
    if (!made)
        return {{}, made.error().text().left(12).toUtf8()};
    const bool isRouted = deploy::nameOf(app.objects.last()) == u"Ingress/web-https";
    return {isRouted ? "" : "the domain has no Ingress", QByteArray::number(app.objects.size())};
}

QByteArrayList deployFormSeeds()
{
    return {R"({"version":1,"input":{"image":"a","ports":"80:81,53/udp","domain":"a.test",)"
            R"("variables":"A=1\nB=2","secrets":"C=3","volume":"/d","service":"web:81"}})"};
}

} // namespace

Target deployFormTarget()
{
    return {"deploy-form", deployFormSeeds, readDeployForm};
}

} // namespace qd::fuzz
