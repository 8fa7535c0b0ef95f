// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/schema/schema.h"
#include "agent/kube/server/action_review.h"
#include "agent/kube/server/engine/aliases.h"
#include "agent/kube/server/engine/options.h"
#include "agent/kube/server/engine/view.h"
#include "agent/kube/server/handlers.h"
#include "agent/kube/server/versioned_filter.h"
#include "shared/async/run_all.h"
#include "shared/formats/kube/status.h"

namespace qd::kube::server {
namespace {

/// Of one deletecollection. Concurrent writes share a disk sync.
constexpr int kConcurrentDeletes = 32;

Result<WriteOptions> writeOptionsOf(Call &call)
{
    auto options = parseWriteOptions(call.query, call.header("User-Agent"));
    if (options) {
        options->status = call.route.resource->endpoint == Endpoint::Status;
        options->approval = call.route.resource->subresource == u"approval";
        options->scale = call.route.resource->endpoint == Endpoint::Scale;
        options->ephemeral = call.route.resource->endpoint == Endpoint::EphemeralContainers;
        options->user = requesterOf(call.user);
        if (call.route.resource->custom)
            options->version = call.route.resource->version();
        if (call.user.privilege != Privilege::Operator)
            options->requester = requesterOf(call.user);
        call.isDryRun = options->dryRun;
    }
    return options;
}

/// A request's object or patch, with the fields of the stored kind.
Result<QJsonValue> inStoredForm(const State &state, const Route &route, const QJsonValue &sent)
{
    if (route.resource->endpoint != Endpoint::Alias)
        return sent;
    const Kind kind = route.resource->kind;
    if (!sent.isObject())
        return fail(statusError(
            415, "UnsupportedMediaType", "send a JSON patch to " + resourceOf(kind).apiVersion()));
    QD_TRY_ASSIGN(object, fromAlias(kind, sent.toObject(), state.find(route.key())));
    return QJsonValue(*object);
}

QStringList unknownFieldsOf(const ApiResource &resource, const QJsonValue &stored)
{
    const auto conformed = schema::conform(
        resource.custom ? resource.custom->type() : schema::TypeInfo(resource.kind),
        stored.toObject());
    return conformed ? conformed->unknownFields : QStringList();
}

/// Warnings for the fields that the body repeats. With strict validation they are an error, which
/// also names the unknown fields.
Result<QStringList>
checkDuplicates(const State &state, const Call &call, FieldValidation validation)
{
    if (validation == FieldValidation::Ignore)
        return QStringList();
    const QStringList duplicates = duplicateFieldsOf(call);
    if (duplicates.isEmpty() || validation != FieldValidation::Strict)
        return duplicates;
    const ApiResource &resource = *call.route.resource;
    QStringList problems;
    if (call.route.verb != Verb::Patch) {
        QD_TRY_ASSIGN(object, decodeObject(call));
        QD_TRY_ASSIGN(stored, inStoredForm(state, call.route, *object));
        for (const QString &path : unknownFieldsOf(resource, *stored))
            problems.append("unknown field \"" + path + '"');
    }
    return fail(badRequestError(
        QStringLiteral("%1 in version \"%2\" cannot be handled as a %1: strict decoding error: %3")
            .arg(resource.kindName, resource.version(), (problems + duplicates).join(", "))));
}

Task<Written> patchObject(const Context &context, CallPtr call, WriteOptions options)
{
    QD_CO_TRY_ASSIGN(patch, decodePatch(*call));
    const bool isApply = patch->type == PatchType::Apply;
    if (isApply && queryText(call->query, "fieldManager").isEmpty())
        co_return fail(invalidOptionError(
            "PatchOptions", "fieldManager", "Required value: is required for apply patch"));
    if (!isApply && options.force)
        co_return fail(invalidOptionError(
            "PatchOptions", "force", "Forbidden: may not be specified for non-apply patch"));
    const Key key = call->route.key();
    QD_CO_TRY_ASSIGN(content, inStoredForm(context.state(), call->route, patch->content));
    auto written = co_await context.api.patch(key, patch->type, *content, options);
    if (!written && isApply && options.fieldValidation == FieldValidation::Strict &&
        hasReason(written.error(), "BadRequest")) {
        // Clients know an unknown field of an apply by these words.
        for (const QString &path : unknownFieldsOf(*call->route.resource, *content))
            written.error().message += "; ." + path + ": field not declared in schema";
    }
    co_return written;
}

Task<Written> putObject(const Context &context, CallPtr call, WriteOptions options)
{
    QD_CO_TRY_ASSIGN(object, decodeObject(*call));
    QD_CO_TRY_ASSIGN(content, inStoredForm(context.state(), call->route, *object));
    const Kind kind = call->route.resource->kind;
    call->route.name = stringAt(*object, "metadata.name");
    if (call->route.verb != Verb::Create)
        co_return co_await context.api.update(kind, content->toObject(), options);
    co_return co_await context.api.create(kind, content->toObject(), options);
}

http::Response
successResponse(int status, const QJsonObject &details = {}, const QStringList &warnings = {})
{
    QJsonObject body{
        {"kind", "Status"},
        {"apiVersion", "v1"},
        {"metadata", QJsonObject()},
        {"status", "Success"}};
    if (details.isEmpty())
        body.insert("code", status);
    else
        body.insert("details", details);
    return jsonResponse(status, body, warnings);
}

Result<DeleteOptions> deleteOptionsOf(Call &call)
{
    const auto ofEviction = [](const QJsonObject &body) { return objectAt(body, "deleteOptions"); };
    const auto body = call.route.resource->endpoint == Endpoint::Eviction
                          ? decodeObject(call).map(ofEviction)
                          : decodeBody(call);
    auto options = body ? parseDeleteOptions(call.query, *body) : fail(body.error());
    if (options) {
        options->user = requesterOf(call.user);
        options->isEviction = call.route.resource->endpoint == Endpoint::Eviction;
    }
    call.isDryRun = options && options->dryRun;
    return options;
}

/// The state that the workers of a deletecollection share.
struct Deletions {
    std::deque<ObjectPtr> pending;
    DeleteOptions options;
    Page removed;
    Result<void> result;
};

// NOLINTNEXTLINE(*-reference-coroutine-parameters): a local of the awaiting task
Task<> deletePending(Api &api, Deletions &deletions)
{
    while (!deletions.pending.empty() && deletions.result) {
        const ObjectPtr object = deletions.pending.front();
        deletions.pending.pop_front();
        const auto removed = co_await api.remove(object->key, deletions.options);
        if (removed)
            deletions.removed.objects.push_back(removed->object);
        else if (!hasReason(removed.error(), "NotFound"))
            deletions.result = fail(removed.error());
    }
    co_return {};
}

/// The Scale that a PUT or PATCH asks for. Its resourceVersion, if any, is a precondition.
Result<QJsonObject> requestedScale(const Call &call, const Object &workload)
{
    if (call.route.verb == Verb::Update)
        return decodeObject(call);
    QD_TRY_ASSIGN(patch, decodePatch(call));
    // Only a JSON patch can depend on the current values.
    const bool isJson = patch->type == PatchType::Json;
    QJsonObject scale = scaleOf(*call.route.resource, workload);
    if (!isJson)
        removeAt(scale, "metadata.resourceVersion");
    return schema::applyPatch(
        workload.key.kind, isJson ? PatchType::Json : PatchType::Merge, scale, patch->content);
}

Result<void>
checkPreconditions(const Key &key, const QJsonObject &given, const QJsonObject &current)
{
    for (const char *const path : {"metadata.uid", "metadata.resourceVersion"}) {
        const QString expected = stringAt(given, path);
        if (!expected.isEmpty() && expected != stringAt(current, path))
            return fail(conflictError(
                key, "the object has been modified; please apply your changes to the latest "
                     "version and try again"));
    }
    return {};
}

/// Applies a subresource's body to the route's object with `edit`, which may run several times.
using Edit = std::function<Result<void>(const QJsonObject &body, QJsonObject &object)>;
Task<ObjectPtr> editObject(const Context &context, CallPtr call, Edit edit)
{
    const auto options = writeOptionsOf(*call);
    const auto body = decodeObject(*call);
    if (!options || !body)
        co_return fail(options ? body.error() : options.error());
    const Key key = call->route.key();
    const auto current = co_await findCurrent(context.cache, key);
    if (!current)
        co_return current;
    const Mutation mutation = [&](QJsonObject &object) {
        return checkPreconditions(key, *body, object).and_then([&] { return edit(*body, object); });
    };
    if (!options->dryRun)
        co_return co_await context.api.mutate(key, (*current)->uid, mutation);
    QJsonObject copy = (*current)->json;
    co_return mutation(copy).map(
        [&] { return makeObject(key.kind, copy, (*current)->resourceVersion); });
}

} // namespace

Task<http::Response> serveWrite(const Context &context, CallPtr call)
{
    QD_CO_TRY_ASSIGN(options, writeOptionsOf(*call));
    // The namespace may just have been given a Pod Security level on another node.
    if (options->requester && call->route.resource->kind == Kind::Pod) {
        QD_CO_TRY(co_await syncCache(context.cache));
        co_await awaitTurn(call->user.name);
    }
    QD_CO_TRY_ASSIGN(duplicates, checkDuplicates(context.state(), *call, options->fieldValidation));
    const auto write = call->route.verb == Verb::Patch ? patchObject : putObject;
    QD_CO_TRY_ASSIGN(written, co_await write(context, call, *options));
    call->route.name = written->object->key.name;
    QD_CO_TRY_ASSIGN(shown, co_await inRequestVersion(context, *call, written->object));
    const bool isNew = written->created || call->route.verb == Verb::Create;
    co_return jsonResponse(
        isNew ? 201 : 200, View(*call->route.resource).object(**shown, 0) + '\n',
        written->warnings + *duplicates);
}

Task<http::Response> serveDelete(const Context &context, CallPtr call)
{
    QD_CO_TRY_ASSIGN(options, deleteOptionsOf(*call));
    const Key key = call->route.key();
    QD_CO_TRY_ASSIGN(removed, co_await context.api.remove(key, *options));
    if (!removed->gone || key.kind == Kind::Pod || key.kind == Kind::Service ||
        key.kind == Kind::ServiceAccount) {
        QD_CO_TRY_ASSIGN(shown, co_await inRequestVersion(context, *call, removed->object));
        co_return jsonResponse(
            200, View(*call->route.resource).object(**shown, 0) + '\n', removed->warnings);
    }
    const ApiResource &resource = *call->route.resource;
    QJsonObject details{
        {"name", key.name}, {"kind", resource.plural}, {"uid", removed->object->uid}};
    if (!resource.group.isEmpty())
        details.insert("group", resource.group);
    co_return successResponse(200, details, removed->warnings);
}

Task<http::Response> serveDeleteCollection(const Context &context, CallPtr call)
{
    const auto options = deleteOptionsOf(*call);
    const auto read = parseReadOptions(call->route, call->query);
    if (!options || !read)
        co_return fail(options ? read.error() : options.error());
    QD_CO_TRY(co_await syncCache(context.cache));
    const Continuation from = read->continuation.value_or(Continuation{context.cache.revision()});
    QD_CO_TRY_ASSIGN(
        page, co_await selectInVersion(context, call->route, read->filter, from, read->limit));
    Deletions deletions;
    deletions.pending.assign(page->objects.begin(), page->objects.end());
    deletions.options = *options;
    deletions.removed.next = page->next;
    std::vector<Task<>> workers;
    workers.reserve(kConcurrentDeletes);
    for (int worker = 0; worker < kConcurrentDeletes; ++worker)
        workers.push_back(deletePending(context.api, deletions));
    auto finished = runAll(std::move(workers));
    ignore(co_await finished);
    QD_CO_TRY(deletions.result);
    const View view(*call->route.resource);
    co_return co_await listResponse(context, view, deletions.removed, from.revision);
}

Task<http::Response> serveEviction(const Context &context, CallPtr call)
{
    QD_CO_TRY_ASSIGN(options, deleteOptionsOf(*call));
    const Key key = call->route.key();
    QD_CO_TRY_ASSIGN(warnings, co_await reviewEviction(context, call));
    QD_CO_TRY(co_await context.api.remove(key, *options));
    co_return successResponse(201, {}, *warnings);
}

Task<http::Response> serveScale(const Context &context, CallPtr call)
{
    const Key key = call->route.key();
    QD_CO_TRY_ASSIGN(stored, co_await findCurrent(context.cache, key));
    QD_CO_TRY_ASSIGN(workload, co_await inRequestVersion(context, *call, *stored));
    if (call->route.verb == Verb::Get)
        co_return jsonResponse(200, scaleOf(*call->route.resource, **workload));
    const auto options = writeOptionsOf(*call);
    const auto scale = requestedScale(*call, **workload);
    if (!options || !scale)
        co_return fail(options ? scale.error() : options.error());
    QD_CO_TRY(checkPreconditions(key, *scale, (*workload)->json));
    const QJsonValue replicas = valueAt(*scale, "spec.replicas");
    QJsonObject patch;
    setAt(
        patch, replicasPathOf(*call->route.resource),
        replicas.isUndefined() || replicas.isNull() ? 0 : replicas);
    if (const QString version = stringAt(*scale, "metadata.resourceVersion"); !version.isEmpty())
        setAt(patch, "metadata.resourceVersion", version);
    const QJsonValue content = patch;
    const auto written = co_await context.api.patch(key, PatchType::Merge, content, *options);
    QD_CO_TRY(written);
    QD_CO_TRY_ASSIGN(scaled, co_await inRequestVersion(context, *call, written->object));
    co_return jsonResponse(200, scaleOf(*call->route.resource, **scaled), written->warnings);
}

Task<http::Response> serveBinding(const Context &context, CallPtr call)
{
    if (call->route.name.isEmpty()) { // the resource `bindings` names the pod in its body
        QD_CO_TRY_ASSIGN(body, decodeObject(*call));
        call->route.name = stringAt(*body, "metadata.name");
    }
    const Key key = call->route.key();
    const Edit bind = [&](const QJsonObject &binding, QJsonObject &pod) -> Result<void> {
        const QString node = stringAt(binding, "target.name");
        const QString kind = stringAt(binding, "target.kind");
        if (!isDnsSubdomain(node) || (!kind.isEmpty() && kind != u"Node"))
            return fail(invalidError(
                key, {{"FieldValueInvalid", "target", "Invalid value: must name a Node"}}));
        if (const QString assigned = stringAt(pod, "spec.nodeName"); !assigned.isEmpty())
            return fail(conflictError(
                key, QStringLiteral("pod %1 is already assigned to node \"%2\"")
                         .arg(key.name, assigned)));
        if (!stringAt(pod, "metadata.deletionTimestamp").isEmpty())
            return fail(conflictError(
                key, "pod " + key.name + " is being deleted, cannot be assigned to a host"));
        setAt(pod, "spec.nodeName", node);
        setCondition(pod, {{"type", "PodScheduled"}, {"status", "True"}}, context.nowMs());
        return {};
    };
    const auto bound = co_await editObject(context, call, bind);
    co_return bound.map([](const ObjectPtr &) { return successResponse(201); });
}

Task<http::Response> serveFinalize(const Context &context, CallPtr call)
{
    const Key key = call->route.key();
    const Edit finalize = [&key](const QJsonObject &body, QJsonObject &object) -> Result<void> {
        QD_TRY_ASSIGN(conformed, schema::conform(Kind::Namespace, body));
        if (!std::ranges::all_of(stringsAt(conformed->object, "spec.finalizers"), isQualifiedName))
            return fail(invalidError(
                key, {{"FieldValueInvalid", "spec.finalizers",
                       "Invalid value: each must be a qualified name"}}));
        setAt(object, "spec.finalizers", valueAt(conformed->object, "spec.finalizers"));
        return {};
    };
    const auto edited = co_await editObject(context, call, finalize);
    co_return edited.map([](const ObjectPtr &object) { return jsonResponse(200, object->json); });
}

} // namespace qd::kube::server
