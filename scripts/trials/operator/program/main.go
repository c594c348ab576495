// A small operator on controller-runtime, with the library's default timeouts. It shows its informer cache at :8080/cache.
package main

import (
	"encoding/json"
	"log"
	"log/slog"
	"net/http"
	"time"

	"github.com/go-logr/logr"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/scheme"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const namespace = "shop"

func main() {
	ctrl.SetLogger(logr.FromSlogHandler(slog.Default().Handler()))
	scheme.Scheme.AddKnownTypes(groupVersion, &Site{}, &SiteList{})
	metav1.AddToGroupVersion(scheme.Scheme, groupVersion)
	manager, err := ctrl.NewManager(ctrl.GetConfigOrDie(), ctrl.Options{
		LeaderElection:   true,
		LeaderElectionID: "operator",
		Cache:            cache.Options{DefaultNamespaces: map[string]cache.Config{namespace: {}}},
	})
	must(err)
	must(ctrl.NewControllerManagedBy(manager).For(&Site{}).
		Owns(&corev1.ConfigMap{}).Owns(&appsv1.Deployment{}).Owns(&corev1.Service{}).
		Complete(reconciler{manager.GetClient()}))
	must(ctrl.NewWebhookManagedBy(manager, &Site{}).WithDefaulter(siteWebhook{}).WithValidator(siteWebhook{}).Complete())
	must(manager.AddMetricsServerExtraHandler("/cache", cacheHandler(manager)))
	must(manager.Start(ctrl.SetupSignalHandler()))
}

// The first request starts the informers that no controller has started, so the standby has a cache too.
func cacheHandler(manager ctrl.Manager) http.HandlerFunc {
	startedAt := time.Now()
	return func(response http.ResponseWriter, request *http.Request) {
		lists := map[string]client.ObjectList{
			"sites":       &SiteList{},
			"configmaps":  &corev1.ConfigMapList{},
			"deployments": &appsv1.DeploymentList{},
			"services":    &corev1.ServiceList{},
			"pods":        &corev1.PodList{},
		}
		for _, list := range lists {
			if err := manager.GetCache().List(request.Context(), list); err != nil {
				http.Error(response, err.Error(), http.StatusServiceUnavailable)
				return
			}
		}
		answer := map[string]any{"startedAt": startedAt, "isLeader": isLeader(manager), "lists": lists}
		if err := json.NewEncoder(response).Encode(answer); err != nil {
			log.Print(err)
		}
	}
}

func isLeader(manager ctrl.Manager) bool {
	select {
	case <-manager.Elected():
		return true
	default:
		return false
	}
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
