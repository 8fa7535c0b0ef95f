// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/admission/pod_security.h"
#include "agent/kube/admission/validation.h"
#include "agent/kube/schema/schema.h"
#include "shared/formats/kube/yaml.h"
#include "tests/support/proof.h"

#include <QTest>

using namespace qd;
using namespace qd::kube;
using namespace qd::kube::admission;

namespace {

QJsonObject objectOf(Kind kind, const QByteArray &spec)
{
    const auto documents = parseYamlDocuments("{metadata: {name: a}, spec: {" + spec + "}}");
    QJsonObject object = schema::conform(kind, documents.value().first()).value().object;
    schema::applyDefaults(kind, object);
    setAt(object, "kind", resourceOf(kind).kindName);
    return object;
}

QJsonObject podOf(const QByteArray &spec, const QByteArray &container = {})
{
    return objectOf(Kind::Pod, "containers: [{name: a, image: b, " + container + "}], " + spec);
}

QJsonObject jobOf(const QByteArray &spec, const QByteArray &pod = {})
{
    return objectOf(
        Kind::Job, "manualSelector: true, selector: {matchLabels: {a: b}}, template: {metadata: "
                   "{labels: {a: b}}, spec: "
                   "{restartPolicy: Never, containers: [{name: a, image: b}], " +
                       pod + "}}, " + spec);
}

/// The invalid fields. Those of strict errors have the prefix "strict ".
QString invalidFields(Kind kind, const QJsonObject &object, const QJsonObject &previous = {})
{
    const Findings findings = validate(kind, object, previous);
    QStringList fields;
    for (const FieldError &error : findings.errors)
        fields.append(error.field);
    for (const FieldError &error : findings.strictErrors)
        fields.append("strict " + error.field);
    fields.removeDuplicates();
    return fields.join(", ");
}

} // namespace

class TestKubeValidation : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void aTopologyKeyIsRequired()
    {
        const QByteArray terms = "requiredDuringSchedulingIgnoredDuringExecution";
        const auto check = [&](const QByteArray &key) {
            return invalidFields(
                Kind::Pod,
                podOf("affinity: {podAffinity: {" + terms + ": [{topologyKey: " + key + "}]}}"));
        };
        QCOMPARE(check("zone"), "");
        QCOMPARE(
            check("''"), QStringLiteral("strict spec.affinity.podAffinity.%1[0].topologyKey")
                             .arg(QString(terms)));
    }

    void aSleepEndsWithinTheGracePeriod()
    {
        const QByteArray hook = "lifecycle: {preStop: {sleep: {seconds: 31}}}";
        QCOMPARE(invalidFields(Kind::Pod, podOf("terminationGracePeriodSeconds: 31", hook)), "");
        QCOMPARE(
            invalidFields(Kind::Pod, podOf("", hook)),
            "strict spec.containers[0].lifecycle.preStop.sleep.seconds");
    }

    void anExternalTrafficPolicyNeedsExternalTraffic()
    {
        const auto service = [](const QByteArray &spec) {
            return objectOf(
                Kind::Service, "ports: [{port: 80}], externalTrafficPolicy: Local, " + spec);
        };
        QCOMPARE(invalidFields(Kind::Service, service("")), "strict spec.externalTrafficPolicy");
        const QJsonObject external = service("externalIPs: [192.0.2.1]");
        QCOMPARE(invalidFields(Kind::Service, external), "");
        QCOMPARE(invalidFields(Kind::Service, service(""), external), "");
    }

    void aSuspendedJobCanBePlacedUntilItStarts()
    {
        QJsonObject suspended = jobOf("suspend: true");
        const QJsonObject placed = jobOf("", "nodeSelector: {a: b}, tolerations: [{key: a}]");
        QCOMPARE(invalidFields(Kind::Job, placed, suspended), "");
        QCOMPARE(invalidFields(Kind::Job, jobOf("", "hostPID: true"), suspended), "spec.template");
        QCOMPARE(invalidFields(Kind::Job, placed, jobOf("")), "spec.template");
        setAt(suspended, "status.startTime", formatTime(0));
        QCOMPARE(invalidFields(Kind::Job, placed, suspended), "spec.template");
    }

    void anIndexedJobScalesWithItsParallelism()
    {
        const auto job = [](const QByteArray &counts) {
            return jobOf("completionMode: Indexed, " + counts);
        };
        const QJsonObject before = job("completions: 2, parallelism: 2");
        QCOMPARE(invalidFields(Kind::Job, job("completions: 3, parallelism: 3"), before), "");
        QCOMPARE(invalidFields(Kind::Job, job("completions: 3"), before), "spec.completions");
    }

    void aGatedPodCanOnlyNarrowItsNodes()
    {
        const QJsonObject gated = podOf("schedulingGates: [{name: a}], nodeSelector: {a: b}");
        const QJsonObject narrowed = podOf("nodeSelector: {a: b, c: d}");
        QCOMPARE(invalidFields(Kind::Pod, narrowed, gated), "");
        QCOMPARE(invalidFields(Kind::Pod, podOf(""), gated), "spec.nodeSelector");
        QCOMPARE(invalidFields(Kind::Pod, narrowed, podOf("nodeSelector: {a: b}")), "spec");
    }

    void ephemeralContainersAreChecked()
    {
        const auto check = [](const QByteArray &fields) {
            const QByteArray volumes = "volumes: [{name: v}], ";
            return invalidFields(
                       Kind::Pod,
                       podOf(volumes + "ephemeralContainers: [{image: b, " + fields + "}]"),
                       podOf(volumes))
                .remove("strict spec.ephemeralContainers[0].");
        };
        QCOMPARE(check("name: e, targetContainerName: a, resources: {}, tty: true"), "");
        QCOMPARE(check("name: a"), "name");
        QCOMPARE(check("name: e, targetContainerName: e"), "targetContainerName");
        QCOMPARE(check("name: e, ports: [{containerPort: 80}]"), "ports");
        QCOMPARE(check("name: e, resources: {limits: {cpu: 1}}"), "resources");
        QCOMPARE(check("name: e, livenessProbe: {tcpSocket: {port: 80}}"), "livenessProbe");
        QCOMPARE(
            check("name: e, volumeMounts: [{name: v, mountPath: /v, subPath: a}]"),
            "volumeMounts[0].subPath");
        QCOMPARE(
            check("name: e, securityContext: {appArmorProfile: {type: RuntimeDefault}}"),
            "securityContext.appArmorProfile.type");
        QCOMPARE(
            invalidFields(Kind::Job, jobOf("", "ephemeralContainers: [{name: e, image: b}]")),
            "strict spec.template.spec.ephemeralContainers");
    }

    void podSecurityAppliesToANewEphemeralContainer()
    {
        const QJsonObject pod = podOf(
            "ephemeralContainers: [{name: e, image: b, securityContext: {privileged: true}}]");
        const StringMap labels{{"pod-security.kubernetes.io/enforce", "baseline"}};
        QVERIFY(checkPodSecurity(labels, pod, podOf("")).denial.contains("privileged"));
    }
};

QD_TEST_MAIN(TestKubeValidation)
#include "tst_kube_validation.moc"
