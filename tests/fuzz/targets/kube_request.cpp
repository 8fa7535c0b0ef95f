// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/engine/duplicate_fields.h"
#include "agent/kube/server/engine/link_rewriter.h"
#include "agent/kube/server/engine/options.h"
#include "agent/kube/server/engine/token.h"
#include "agent/kube/server/engine/view.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {
namespace {

/// Reads the input as lines: a path, a query, an Accept header, a bearer token, and then a body.
Finding readKubeRequest(const QByteArray &input)
{
    using namespace kube::server;
    const QByteArrayList lines = input.split('\n');
    if (duplicateFields(lines.mid(4).join('\n')).size() > kMaxDuplicateFields)
        return {"too many duplicates are listed", {}};
    LinkRewriter unchanged("");
    if (const QByteArray start = unchanged.feed(input); start + unchanged.finish() != input)
        return {"a page loses bytes", {}};
    static const TokenKeys keys = tokenKeysOf("key").value();
    if (verifyToken(lines.value(3), keys, 0))
        return {"a forged token is accepted", {}};
    http::Form query;
    const auto path = query.add(lines.value(1)).and_then([&] { return splitPath(lines[0]); });
    const auto route = path.and_then([&query](const QStringList &segments) {
        return parseRoute(http::Method::Get, segments, queryFlag(query, "watch").value_or(false));
    });
    if (!route)
        return {{}, route.error().code.toUtf8()};
    if (route->name.contains(u'/') || route->ns.contains(u'/') || route->ns == u"..")
        return {"a name leaves its directory", {}};
    const auto options = parseReadOptions(*route, query);
    const auto view =
        View::negotiate(*route->resource, lines.value(2), queryText(query, "includeObject"));
    if (view && !kube::parseJsonObject(view->list({}, 1, 0)))
        return {"a list is not JSON", {}};
    QByteArray way = route->resource->name().toUtf8();
    for (const bool accepted :
         {options.has_value(), view.has_value(), parseWriteOptions(query, {}).has_value(),
          parseDeleteOptions(query, {}).has_value()})
        way += accepted ? '1' : '0';
    return {{}, way};
}

QByteArrayList kubeRequestSeeds()
{
    return {
        QByteArray("/api/v1/pods\n\n\n\n"
                   R"({"a":[{"b":"<a href='/c'><script>","\u0062":2}],"a":1})"),
        QByteArray("/api/v1/pods\n\n\n\na: &x {b: 1, b: 2}\na: *x"),
        QByteArray(
            "/api/v1/namespaces/a/pods\nlimit=5&continue=Ny9hL2I&labelSelector=a+in+(b)&"
            "fieldSelector=status.phase!=A%5C,B\napplication/json;as=Table;v=v1;g=meta.k8s.io"),
        QByteArray("/apis/events.k8s.io/v1/watch/events\nresourceVersion=7&sendInitialEvents=true&"
                   "resourceVersionMatch=NotOlderThan&fieldSelector=regarding.name==a\n*/*\na.b.c"),
        QByteArray("/apis/apps/v1/namespaces/a/deployments/b/scale\ndryRun=All&fieldManager=m&"
                   "fieldValidation=Strict&gracePeriodSeconds=0&propagationPolicy=Orphan")};
}

} // namespace

Target kubeRequestTarget()
{
    return {"kube-request", kubeRequestSeeds, readKubeRequest};
}

} // namespace qd::fuzz
