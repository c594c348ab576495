package main

import (
	"context"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	applyapps "k8s.io/client-go/applyconfigurations/apps/v1"
	applycore "k8s.io/client-go/applyconfigurations/core/v1"
	applymeta "k8s.io/client-go/applyconfigurations/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
)

const finalizer = "example.com/record"

// reconciler acts only on events and errors. A periodic run would hide a lost event.
type reconciler struct{ client.Client }

func (r reconciler) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	site := &Site{}
	if err := r.Get(ctx, request.NamespacedName, site); err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	ctrl.LoggerFrom(ctx).Info("Reconciling", "resourceVersion", site.ResourceVersion, "deleted", site.DeletionTimestamp != nil)
	if site.DeletionTimestamp != nil {
		return ctrl.Result{}, r.finalize(ctx, site)
	}
	if controllerutil.AddFinalizer(site, finalizer) {
		return ctrl.Result{}, r.Update(ctx, site)
	}
	for _, object := range objectsOf(site) {
		if err := r.Apply(ctx, object, client.FieldOwner("operator"), client.ForceOwnership); err != nil {
			return ctrl.Result{}, err
		}
	}
	return ctrl.Result{}, r.updateStatus(ctx, site)
}

func (r reconciler) updateStatus(ctx context.Context, site *Site) error {
	deployment := &appsv1.Deployment{}
	if err := r.Get(ctx, client.ObjectKeyFromObject(site), deployment); err != nil {
		return client.IgnoreNotFound(err)
	}
	status := SiteStatus{ObservedGeneration: site.Generation, ReadyReplicas: deployment.Status.ReadyReplicas}
	if site.Status == status {
		return nil
	}
	site.Status = status
	return r.Status().Update(ctx, site)
}

func (r reconciler) finalize(ctx context.Context, site *Site) error {
	if !controllerutil.RemoveFinalizer(site, finalizer) {
		return nil
	}
	record := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: recordName(site), Namespace: namespace}}
	if err := r.Delete(ctx, record); client.IgnoreNotFound(err) != nil {
		return err
	}
	return client.IgnoreNotFound(r.Update(ctx, site))
}

// recordName names a ConfigMap without an owner, which only the finalizer removes.
func recordName(site *Site) string {
	return site.Name + "-record"
}

func objectsOf(site *Site) []runtime.ApplyConfiguration {
	labels := map[string]string{"site": site.Name}
	owner := applymeta.OwnerReference().WithAPIVersion(groupVersion.String()).WithKind("Site").
		WithName(site.Name).WithUID(site.UID).WithController(true).WithBlockOwnerDeletion(true)
	container := applycore.Container().WithName("web").WithImage("local/busybox:1").
		WithCommand("httpd", "-f", "-p", "80", "-h", "/www").
		WithPorts(applycore.ContainerPort().WithContainerPort(80))
	template := applycore.PodTemplateSpec().WithLabels(labels).
		WithSpec(applycore.PodSpec().WithTerminationGracePeriodSeconds(1).WithContainers(container))
	return []runtime.ApplyConfiguration{
		applycore.ConfigMap(recordName(site), namespace).WithLabels(labels),
		applycore.ConfigMap(site.Name, namespace).WithLabels(labels).WithOwnerReferences(owner).
			WithData(map[string]string{"text": site.Spec.Text}),
		applyapps.Deployment(site.Name, namespace).WithLabels(labels).WithOwnerReferences(owner).
			WithSpec(applyapps.DeploymentSpec().WithReplicas(site.Spec.Replicas).
				WithSelector(applymeta.LabelSelector().WithMatchLabels(labels)).WithTemplate(template)),
		applycore.Service(site.Name, namespace).WithLabels(labels).WithOwnerReferences(owner).
			WithSpec(applycore.ServiceSpec().WithSelector(labels).WithPorts(applycore.ServicePort().WithPort(80))),
	}
}
