// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/registry/engine/decision.h"

#include "agent/kube/admission/validation.h"
#include "agent/kube/core/closed_ports.h"
#include "agent/kube/core/pool_services.h"
#include "agent/kube/core/settings.h"
#include "agent/kube/kinds/custom_resources.h"
#include "agent/kube/kinds/priority_class.h"
#include "agent/kube/kinds/rbac.h"
#include "agent/kube/kinds/resource_limits.h"
#include "agent/kube/kinds/runtime_class.h"
#include "agent/kube/kinds/shared_claims.h"
#include "agent/kube/registry/engine/controller_fields.h"
#include "agent/kube/registry/engine/generated_fields.h"
#include "agent/kube/registry/engine/pod_admission.h"
#include "agent/kube/registry/engine/writers.h"
#include "agent/kube/schema/schema.h"
#include "agent/kube/schema/structural.h"
#include "agent/kube/schema/validation_rules.h"

namespace qd::kube::registry {
namespace {

/// A request body that has the right types and names its object.
struct Body {
    QJsonObject object;
    QStringList warnings;
};

/// The version of the kind that a request uses.
struct Versioned {
    schema::TypeInfo type;
    QJsonObject previous;      ///< the current object in that version; empty if there is none
    QString storedAs;          ///< the apiVersion to store, unless a webhook converts it
    QString replicasPath = {}; ///< of a custom kind's scale subresource
};

Result<Versioned> versionedOf(const Inputs &in, const WriteOptions &options)
{
    if (const Resource &resource = resourceOf(in.key.kind); !resource.has(Resource::Custom))
        return Versioned{
            in.key.kind, in.current ? in.current->json : QJsonObject(), resource.apiVersion()};
    QD_TRY_ASSIGN(version, kinds::findVersion(in.state, in.key.kind, options.version));
    QD_TRY_ASSIGN(stored, kinds::findVersion(in.state, in.key.kind, {}));
    if (!in.current && version->definition->deleting)
        return fail(forbiddenError(
            in.key, "create not allowed while custom resource definition is terminating"));
    return Versioned{
        version->type(), in.current ? version->show(*in.current) : QJsonObject(),
        (version->hasWebhook() ? version : stored)->apiVersion(),
        stringAt(version->json, "subresources.scale.specReplicasPath")};
}

Result<Body> readBody(
    const Key &key, const schema::TypeInfo &type, const QJsonObject &json,
    FieldValidation validation)
{
    constexpr qsizetype kMaxUnknownFields = 100;
    const Resource &resource = resourceOf(key.kind);
    auto conformed = schema::conform(type, json);
    QD_TRY(conformed);
    Body body{std::move(conformed->object), {}};
    for (const QString &path : conformed->unknownFields.mid(0, kMaxUnknownFields)) {
        if (validation != FieldValidation::Ignore)
            body.warnings.append("unknown field \"" + path + '"');
    }
    if (validation == FieldValidation::Strict && !body.warnings.isEmpty())
        return fail(badRequestError(
            QStringLiteral(
                "%1 in version \"%3\" cannot be handled as a %1: strict decoding error: %2")
                .arg(
                    resource.kindName, body.warnings.join(", "),
                    type.apiVersion.section(u'/', -1))));
    const std::initializer_list<std::pair<const char *, QString>> identity{
        {"apiVersion", type.apiVersion},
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
QJsonObject withinScope(const Inputs &in, const Versioned &as, QJsonObject object, bool isStatus)
{
    if (!as.type.hasStatus || (!in.current && in.key.kind == Kind::Node))
        return object;
    const QJsonObject &current = as.previous;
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
    const char *subresource = options.scale       ? "scale"
                              : options.ephemeral ? "ephemeralcontainers"
                              : options.approval  ? "approval"
                                                  : "";
    return {options.manager, formatTime(in.nowMs), options.status, subresource};
}

/// An external IP, or the address of the DNS server, captures traffic from all namespaces. A load
/// balancer takes the nodes' ports, which a Pod Security level forbids for pods.
Result<void>
checkCapturedTraffic(const Inputs &in, const QJsonObject &service, const Requester &user)
{
    const QJsonObject spec = objectAt(service, "spec");
    const ObjectPtr ns = in.state.find({Kind::Namespace, {}, in.key.ns});
    const bool isConfined =
        ns && ns->labels.value("pod-security.kubernetes.io/enforce", "privileged") != u"privileged";
    const QString balancer = annotationOf(service, kBalancerAnnotation);
    const QString pool = annotationOf(service, kPoolAnnotation);
    const bool captures =
        (isConfined && (balancer == u"nodes" || (!pool.isEmpty() && pool != u"none")) &&
         stringAt(spec, "type") == u"LoadBalancer") ||
        !arrayAt(spec, "externalIPs").isEmpty() ||
        stringAt(spec, "clusterIP") == dnsAddress(in.state.serviceRange());
    const rbac::Action action{"create", {}, "services/externalips"};
    if (!captures ||
        (in.current && spec == objectAt(in.current->json, "spec") &&
         balancer == annotationOf(in.current->json, kBalancerAnnotation) &&
         pool == annotationOf(in.current->json, kPoolAnnotation)) ||
        rbac::allows(in.state, user, action))
        return {};
    return fail(rbac::refusalOf(user.name, action));
}

kinds::Write writeOf(
    const Inputs &in, const Versioned &as, const QJsonObject &object, const WriteOptions &options)
{
    return {
        in.state,
        in.key,
        object,
        as.previous,
        options.requester ? &*options.requester : nullptr,
        in.nowMs,
        options.user,
        options.approval};
}

/// The rules that version 0.1 lacked hold only for clients, and not for what is already stored.
void enforceStrictRules(Kind kind, const QJsonObject &previous, admission::Findings &findings)
{
    if (findings.strictErrors.isEmpty())
        return;
    const QList<FieldError> tolerated = previous.isEmpty()
                                            ? QList<FieldError>()
                                            : admission::validate(kind, previous, {}).strictErrors;
    for (const FieldError &error : std::as_const(findings.strictErrors)) {
        if (std::ranges::none_of(tolerated, [&](const FieldError &old) {
                return old.field == error.field && old.reason == error.reason;
            }))
            findings.errors.append(error);
    }
}

/// Validation cannot know whether this field applies, because that depends on the cluster.
void dropWarningsAboutObeyedFields(
    const Inputs &in, const QJsonObject &object, QStringList &warnings)
{
    warnings.removeIf([&](const QString &each) {
        return each.startsWith(u"spec.loadBalancerIP: ignored") &&
               wantsPoolAddress(poolModeOf(in.state), object);
    });
}

/// Validation, and then the checks that depend on other objects. Returns the warnings.
Result<QStringList>
check(const Inputs &in, const Versioned &as, const QJsonObject &object, const WriteOptions &options)
{
    const Kind kind = in.key.kind;
    const kinds::Definition *definition = options.status ? nullptr : kinds::definitionOf(kind);
    admission::Findings findings = options.status ? admission::validateMetadata(kind, object)
                                                  : admission::validate(kind, object, as.previous);
    if (definition)
        definition->validate(admission::Field(findings, object), as.previous);
    if (as.type.custom) {
        // A restore brings back objects that an earlier release stored with fewer checks.
        const bool isClient = !options.user.name.isEmpty();
        findings.errors += schema::validateValue(
            *as.type.custom, object, as.previous,
            isClient ? schema::Formats::All : schema::Formats::Essential);
        if (isClient)
            findings.warnings +=
                schema::applyValidationRules(*as.type.custom, object, as.previous, findings.errors);
    }
    if (!as.replicasPath.isEmpty()) {
        const admission::Field replicas(
            findings, valueAt(object, as.replicasPath.mid(1).toStdString()), as.replicasPath);
        if (replicas.isPresent() && replicas.value().toInt(-1) < 0)
            replicas.invalid("should be a non-negative integer");
    }
    if (kind == Kind::Pod && options.uid.isEmpty())
        checkEphemeralChange(admission::Field(findings, object), as.previous, options.ephemeral);
    if (!options.user.name.isEmpty())
        enforceStrictRules(kind, as.previous, findings);
    if (!findings.errors.isEmpty())
        return fail(invalidError(in.key, findings.errors));
    if (options.status || as.type.custom)
        return findings.warnings;
    const kinds::Write write = writeOf(in, as, object, options);
    if (definition && definition->admit) {
        QD_TRY(definition->admit(write));
    }
    if (kind == Kind::Service && options.requester) {
        QD_TRY(checkCapturedTraffic(in, object, *options.requester));
    }
    QD_TRY(checkWriters(in.state, in.key, object, as.previous, options));
    dropWarningsAboutObeyedFields(in, object, findings.warnings);
    QD_TRY(kinds::checkLimitRanges(write));
    QD_TRY_ASSIGN(warnings, admitByPodSecurity(in, object));
    return findings.warnings + *warnings;
}

/// Applies the defaults, and restores what the request cannot change.
void normalize(
    const Inputs &in, const Versioned &as, QJsonObject &object, const WriteOptions &options)
{
    schema::applyDefaults(as.type, object);
    object = withinScope(in, as, std::move(object), options.status);
    if (options.ephemeral) {
        const QJsonObject sent = std::exchange(object, as.previous);
        for (const char *path : {"spec.ephemeralContainers", "metadata.managedFields"})
            setAt(object, path, valueAt(sent, path));
    }
    if (!in.current)
        return;
    setIfAbsent(object, "metadata.managedFields", valueAt(as.previous, "metadata.managedFields"));
    keepGeneratedFields(*in.current, object);
}

/// Adds what the server generates. It can run again on its own result.
Result<void>
generate(const Inputs &in, const Versioned &as, Body &body, const WriteOptions &options)
{
    QJsonObject &object = body.object;
    const kinds::Definition *definition = kinds::definitionOf(in.key.kind);
    if (!in.current && in.key.kind == Kind::Pod && options.uid.isEmpty()) {
        if (options.user.name.isEmpty()) // from a template of version 0.1
            removeAt(object, "spec.ephemeralContainers");
        kinds::applyLimitDefaults(in.state, object);
        QD_TRY(kinds::resolveLinks(in.state, in.key, object));
        setIfAbsent(object, "spec.serviceAccountName", "default");
        QD_TRY_ASSIGN(notes, applyServiceAccount(in, object));
        QD_TRY_ASSIGN(runtimeNotes, kinds::applyRuntimeClass(in.state, object));
        body.warnings += *notes + *runtimeNotes + kinds::applyPriority(in.state, object);
    }
    if (!in.current) {
        initializeObject(in, object);
        if (!options.uid.isEmpty())
            setAt(object, "metadata.uid", options.uid);
        if (definition || as.type.custom)
            schema::applyDefaults(as.type, object); // those of the status
    }
    if (definition && definition->complete && !options.status)
        definition->complete(writeOf(in, as, object, options), object);
    if (definition && definition->writeStatus && options.status)
        return definition->writeStatus(writeOf(in, as, object, options), object);
    return {};
}

/// Defaults, generated fields and validation, for creations and updates alike.
Result<Decision>
admit(const Inputs &in, const Versioned &as, Body body, const WriteOptions &options, bool isApply)
{
    QJsonObject &object = body.object;
    QD_TRY(checkPreconditions(in, object));
    normalize(in, as, object, options);
    const auto recordFields = [&] {
        if (!isApply && !options.manager.isEmpty())
            schema::recordUpdate(as.type, as.previous, object, managerOf(in, options));
    };
    if (in.mutated) {
        QD_TRY_ASSIGN(mutated, readBody(in.key, as.type, *in.mutated, FieldValidation::Ignore));
        object = mutated->object;
        normalize(in, as, object, options);
    } else if (!in.current) {
        recordFields(); // the client does not own what the server generates
    }
    QD_TRY(generate(in, as, body, options));
    if (in.proposesOnly && !in.current) { // webhooks recognize a new object by their absence
        removeAt(object, "metadata.creationTimestamp");
        removeAt(object, "metadata.generation");
    }
    if (in.proposesOnly)
        return Decision{Decision::Action::Put, object};
    const Result<bool> allocates =
        in.key.kind == Kind::Service ? allocateAddresses(in, object) : false;
    QD_TRY(allocates);
    if (in.current)
        recordFields();
    if (in.key.kind == Kind::Service)
        object = withClosedPorts(in.state, object);

    QD_TRY_ASSIGN(warnings, check(in, as, object, options));
    QD_TRY_ASSIGN(isCharged, kinds::checkQuotas(writeOf(in, as, object, options)));
    if (as.storedAs != as.type.apiVersion)
        object.insert(u"apiVersion", as.storedAs);
    Decision decision = in.current ? settleChange(*in.current, object, as.type.hasStatus)
                                   : Decision{Decision::Action::Put, object};
    decision.warnings = body.warnings + *warnings;
    decision.allocates = *allocates || *isCharged;
    return decision;
}

Result<Decision> decideApply(const Inputs &in, const QJsonValue &patch, const WriteOptions &options)
{
    if (!in.current && (options.status || options.ephemeral))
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
    QD_TRY_ASSIGN(as, versionedOf(in, options));
    auto body = readBody(in.key, as->type, patch.toObject(), options.fieldValidation);
    QD_TRY(body);
    QD_TRY(checkPreconditions(in, body->object));
    // Not the conformed body: an explicit `false` or "" must take the field over, too.
    QJsonObject configuration = patch.toObject();
    for (const char *path : {"apiVersion", "kind", "metadata.name", "metadata.namespace"})
        setAt(configuration, path, valueAt(body->object, path));
    if (as->type.hasStatus)
        removeAt(configuration, options.status ? "spec" : "status");
    const auto applied = schema::serverSideApply(
        as->type, as->previous, configuration, managerOf(in, options), options.force);
    QD_TRY(applied);
    return admit(in, *as, {*applied, body->warnings}, options, true);
}

/// The part of an object whose changes its generation counts.
QJsonObject generationPart(Kind kind, QJsonObject object, bool hasStatus)
{
    if (kind == Kind::Pod) // only a binding can set it, which Kubernetes does not count
        removeAt(object, "spec.nodeName");
    removeAt(object, "apiVersion");
    removeAt(object, "metadata");
    if (hasStatus)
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
    QD_TRY_ASSIGN(as, versionedOf(in, options));
    auto body = readBody(in.key, as->type, object, options.fieldValidation);
    QD_TRY(body);
    QD_TRY(checkNamespaceOpen(in));
    if (in.current)
        return fail(alreadyExistsError(in.key));
    // The output of `kubectl get` can be created again.
    removeAt(body->object, "metadata.resourceVersion");
    return admit(in, *as, std::move(*body), options, false);
}

Result<Decision>
decideUpdate(const Inputs &in, const QJsonObject &object, const WriteOptions &options)
{
    QD_TRY_ASSIGN(as, versionedOf(in, options));
    auto body = readBody(in.key, as->type, object, options.fieldValidation);
    QD_TRY(body);
    if (!in.current)
        return fail(notFoundError(in.key));
    return admit(in, *as, std::move(*body), options, false);
}

Result<Decision>
decidePatch(const Inputs &in, PatchType type, const QJsonValue &patch, const WriteOptions &options)
{
    if (type == PatchType::Apply)
        return decideApply(in, patch, options);
    if (!in.current)
        return fail(notFoundError(in.key));
    QD_TRY_ASSIGN(as, versionedOf(in, options));
    QD_TRY_ASSIGN(patched, schema::applyPatch(in.key.kind, type, as->previous, patch));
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
    recordControllerFields(in, next);
    return settleChange(*in.current, next);
}

Decision settleChange(const Object &current, QJsonObject next, bool hasStatus)
{
    const QJsonObject metadata = objectAt(next, "metadata");
    const bool isDeleting = valueAt(metadata, "deletionTimestamp").isString();
    if (isDeleting && arrayAt(metadata, "finalizers").isEmpty() &&
        integerAt(metadata, "deletionGracePeriodSeconds") == 0 &&
        (current.key.kind != Kind::Namespace || arrayAt(next, "spec.finalizers").isEmpty()))
        return {Decision::Action::Delete, next};
    if (next == current.json)
        return {Decision::Action::None, next};
    const Kind kind = current.key.kind;
    if (resourceOf(kind).has(Resource::Generation) &&
        (isDeleting != current.deleting ||
         generationPart(kind, next, hasStatus) != generationPart(kind, current.json, hasStatus)))
        setAt(next, "metadata.generation", integerAt(metadata, "generation") + 1);
    return {Decision::Action::Put, next};
}

} // namespace qd::kube::registry
