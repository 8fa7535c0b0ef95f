// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/registry/engine/decision.h"

#include "agent/kube/admission/validation.h"
#include "agent/kube/core/settings.h"
#include "agent/kube/kinds/rbac.h"
#include "agent/kube/registry/engine/generated_fields.h"
#include "agent/kube/registry/engine/pod_admission.h"
#include "agent/kube/schema/schema.h"

namespace qd::kube::registry {
namespace {

/// A request body that has the right types and names its object.
struct Body {
    QJsonObject object;
    QStringList warnings;
};

Result<Body> readBody(const Key &key, const QJsonObject &json, FieldValidation validation)
{
    constexpr qsizetype kMaxUnknownFields = 100;
    const Resource &resource = resourceOf(key.kind);
    auto conformed = schema::conform(key.kind, json);
    QD_TRY(conformed);
    Body body{std::move(conformed->object), {}};
    for (const QString &path : conformed->unknownFields.mid(0, kMaxUnknownFields)) {
        if (validation != FieldValidation::Ignore)
            body.warnings.append("unknown field \"" + path + '"');
    }
    if (validation == FieldValidation::Strict && !body.warnings.isEmpty())
        return fail(badRequestError(
            QStringLiteral(
                "%1 in version \"v1\" cannot be handled as a %1: strict decoding error: %2")
                .arg(resource.kindName, body.warnings.join(", "))));
    const std::initializer_list<std::pair<const char *, QString>> identity{
        {"apiVersion", resource.apiVersion()},
        {"kind", resource.kindName},
        {"metadata.name", key.name},
        {"metadata.namespace", key.ns}};
    for (const auto &[path, expected] : identity) {
        const QString given = stringAt(body.object, path);
        if (expected.isEmpty())
            removeAt(body.object, path);
        else if (given.isEmpty())
            setAt(body.object, path, expected);
        else if (given != expected)
            return fail(badRequestError(
                QStringLiteral("the %1 of the object (%2) does not match that of the request (%3)")
                    .arg(path, given, expected)));
    }
    return body;
}

Result<void> checkNamespaceOpen(const Inputs &in)
{
    if (!resourceOf(in.key.kind).has(Resource::Namespaced))
        return {};
    const Key key{Kind::Namespace, {}, in.key.ns};
    const ObjectPtr ns = in.state.find(key);
    if (!ns)
        return fail(notFoundError(key));
    if (ns->deleting)
        return fail(forbiddenError(
            in.key, "unable to create new content in namespace " + key.name +
                        " because it is being terminated"));
    return {};
}

Result<void> checkPreconditions(const Inputs &in, const QJsonObject &object)
{
    const QString version = stringAt(object, "metadata.resourceVersion");
    const QString uid = stringAt(object, "metadata.uid");
    if (!in.current && !version.isEmpty())
        return fail(badRequestError("resourceVersion should not be set on objects to be created"));
    if (!in.current)
        return {};
    if (!version.isEmpty() && version != "0" &&
        version.toULongLong() != in.current->resourceVersion)
        return fail(conflictError(
            in.key, "the object has been modified; please apply your changes to the latest version "
                    "and try again"));
    if (!uid.isEmpty() && uid != in.current->uid)
        return fail(conflictError(
            in.key, "Precondition failed: UID in precondition: " + uid +
                        ", UID in object meta: " + in.current->uid));
    return {};
}

/// The status and the rest of an object are written separately. Only a new Node brings its status.
QJsonObject withinScope(const Inputs &in, QJsonObject object, bool isStatus)
{
    if (!resourceOf(in.key.kind).has(Resource::Status) ||
        (!in.current && in.key.kind == Kind::Node))
        return object;
    const QJsonObject current = in.current ? in.current->json : QJsonObject();
    if (!isStatus) {
        setAt(object, "status", valueAt(current, "status"));
        return object;
    }
    QJsonObject result = current;
    for (const char *path : {"status", "metadata.annotations", "metadata.managedFields"})
        setAt(result, path, valueAt(object, path));
    return result;
}

schema::FieldManager managerOf(const Inputs &in, const WriteOptions &options)
{
    return {options.manager, formatTime(in.nowMs), options.status};
}

/// An external IP, or the address of the DNS server, captures traffic from all namespaces.
Result<void>
checkCapturedTraffic(const Inputs &in, const QJsonObject &service, const Requester &user)
{
    const QJsonObject spec = objectAt(service, "spec");
    const bool captures = !arrayAt(spec, "externalIPs").isEmpty() ||
                          stringAt(spec, "clusterIP") == dnsAddress(in.state.serviceRange());
    const rbac::Action action{"create", {}, "services/externalips"};
    if (!captures || (in.current && spec == objectAt(in.current->json, "spec")) ||
        rbac::allows(in.state, user, action))
        return {};
    return fail(rbac::refusalOf(user.name, action));
}

/// Validation, and then the checks that depend on other objects. Returns the warnings.
Result<QStringList> check(const Inputs &in, const QJsonObject &object, const WriteOptions &options)
{
    const Kind kind = in.key.kind;
    const QJsonObject previous = in.current ? in.current->json : QJsonObject();
    const kinds::Definition *definition = options.status ? nullptr : kinds::definitionOf(kind);
    admission::Findings findings = options.status ? admission::validateMetadata(kind, object)
                                                  : admission::validate(kind, object, previous);
    if (definition)
        definition->validate(admission::Field(findings, object), previous);
    if (!findings.errors.isEmpty())
        return fail(invalidError(in.key, findings.errors));
    if (definition && definition->admit) {
        const Requester *requester = options.requester ? &*options.requester : nullptr;
        QD_TRY(definition->admit({in.state, in.key, object, previous, requester}));
    }
    if (options.status)
        return findings.warnings;
    if (kind == Kind::Service && options.requester) {
        QD_TRY(checkCapturedTraffic(in, object, *options.requester));
    }
    QD_TRY_ASSIGN(warnings, admitByPodSecurity(in, object));
    return findings.warnings + *warnings;
}

/// Defaults, generated fields and validation, for creations and updates alike.
Result<Decision> admit(const Inputs &in, Body body, const WriteOptions &options, bool isApply)
{
    const Kind kind = in.key.kind;
    const QJsonObject previous = in.current ? in.current->json : QJsonObject();
    QD_TRY(checkPreconditions(in, body.object));
    schema::applyDefaults(kind, body.object);
    QJsonObject object = withinScope(in, std::move(body.object), options.status);
    if (in.current && !valueAt(object, "metadata.managedFields").isArray())
        setAt(object, "metadata.managedFields", valueAt(previous, "metadata.managedFields"));
    if (in.current)
        keepGeneratedFields(*in.current, object);
    const auto recordFields = [&] {
        if (!isApply && !options.manager.isEmpty())
            schema::recordUpdate(kind, previous, object, managerOf(in, options));
    };
    if (!in.current) {
        recordFields(); // the client does not own what the server generates
        initializeObject(in, object);
        if (!options.uid.isEmpty())
            setAt(object, "metadata.uid", options.uid);
    }
    if (!in.current && kind == Kind::Pod && options.uid.isEmpty()) {
        QD_TRY_ASSIGN(notes, applyServiceAccount(in, object));
        body.warnings += *notes;
    }
    const Result<bool> allocates = kind == Kind::Service ? allocateAddresses(in, object) : false;
    QD_TRY(allocates);
    if (in.current)
        recordFields();

    QD_TRY_ASSIGN(warnings, check(in, object, options));
    Decision decision =
        in.current ? settleChange(*in.current, object) : Decision{Decision::Action::Put, object};
    decision.warnings = body.warnings + *warnings;
    decision.allocates = *allocates;
    return decision;
}

Result<Decision> decideApply(const Inputs &in, const QJsonValue &patch, const WriteOptions &options)
{
    if (!in.current && options.status)
        return fail(notFoundError(in.key));
    const Resource &resource = resourceOf(in.key.kind);
    if (const rbac::Action create{
            "create", resource.group, resource.plural, in.key.name, in.key.ns};
        !in.current && options.requester && !rbac::allows(in.state, *options.requester, create))
        return fail(rbac::refusalOf(options.requester->name, create));
    if (const auto open = checkNamespaceOpen(in); !open && !in.current)
        return fail(open.error());
    if (!patch.isObject())
        return fail(badRequestError("the body of an apply must be an object"));
    auto body = readBody(in.key, patch.toObject(), options.fieldValidation);
    QD_TRY(body);
    QD_TRY(checkPreconditions(in, body->object));
    // Not the conformed body: an explicit `false` or "" must take the field over, too.
    QJsonObject configuration = patch.toObject();
    for (const char *path : {"apiVersion", "kind", "metadata.name", "metadata.namespace"})
        setAt(configuration, path, valueAt(body->object, path));
    removeAt(configuration, options.status ? "spec" : "status");
    const auto applied = schema::serverSideApply(
        in.key.kind, in.current ? in.current->json : QJsonObject(), configuration,
        managerOf(in, options), options.force);
    QD_TRY(applied);
    return admit(in, {*applied, body->warnings}, options, true);
}

QJsonObject withoutMetadataAndStatus(QJsonObject object)
{
    removeAt(object, "metadata");
    removeAt(object, "status");
    return object;
}

} // namespace

QString generateName(const QString &prefix, Random &random)
{
    constexpr QStringView alphabet = u"bcdfghjklmnpqrstvwxz2456789";
    QString name = prefix.left(58);
    for (int i = 0; i < 5; ++i)
        name += alphabet[qsizetype(random.below(alphabet.size()))];
    return name;
}

Result<Decision>
decideCreate(const Inputs &in, const QJsonObject &object, const WriteOptions &options)
{
    auto body = readBody(in.key, object, options.fieldValidation);
    QD_TRY(body);
    QD_TRY(checkNamespaceOpen(in));
    if (in.current)
        return fail(alreadyExistsError(in.key));
    // The output of `kubectl get` can be created again.
    removeAt(body->object, "metadata.resourceVersion");
    return admit(in, std::move(*body), options, false);
}

Result<Decision>
decideUpdate(const Inputs &in, const QJsonObject &object, const WriteOptions &options)
{
    auto body = readBody(in.key, object, options.fieldValidation);
    QD_TRY(body);
    if (!in.current)
        return fail(notFoundError(in.key));
    return admit(in, std::move(*body), options, false);
}

Result<Decision>
decidePatch(const Inputs &in, PatchType type, const QJsonValue &patch, const WriteOptions &options)
{
    if (type == PatchType::Apply)
        return decideApply(in, patch, options);
    if (!in.current)
        return fail(notFoundError(in.key));
    QD_TRY_ASSIGN(patched, schema::applyPatch(in.key.kind, type, in.current->json, patch));
    return decideUpdate(in, *patched, options);
}

Result<Decision> decideMutation(const Inputs &in, const QString &uid, const Mutation &mutation)
{
    if (!in.current || (!uid.isEmpty() && uid != in.current->uid))
        return fail(notFoundError(in.key));
    QJsonObject next = in.current->json;
    QD_TRY(mutation(next));
    for (const char *path : {"metadata.resourceVersion", "metadata.generation"}) {
        if (const QJsonValue kept = valueAt(in.current->json, path); valueAt(next, path) != kept)
            setAt(next, path, kept);
    }
    return settleChange(*in.current, next);
}

Decision settleChange(const Object &current, QJsonObject next)
{
    const QJsonObject metadata = objectAt(next, "metadata");
    const bool isDeleting = valueAt(metadata, "deletionTimestamp").isString();
    if (isDeleting && arrayAt(metadata, "finalizers").isEmpty() &&
        integerAt(metadata, "deletionGracePeriodSeconds") == 0 &&
        arrayAt(next, "spec.finalizers").isEmpty())
        return {Decision::Action::Delete, next};
    if (next == current.json)
        return {Decision::Action::None, next};
    if (resourceOf(current.key.kind).has(Resource::Generation) &&
        (isDeleting != current.deleting ||
         withoutMetadataAndStatus(next) != withoutMetadataAndStatus(current.json)))
        setAt(next, "metadata.generation", integerAt(metadata, "generation") + 1);
    return {Decision::Action::Put, next};
}

} // namespace qd::kube::registry
