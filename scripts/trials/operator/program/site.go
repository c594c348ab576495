package main

import (
	"context"
	"errors"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"
)

var groupVersion = schema.GroupVersion{Group: "example.com", Version: "v1"}

// Site is the custom resource. It owns a ConfigMap, a Deployment and a Service of its own name.
type Site struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata"`
	Spec              SiteSpec   `json:"spec"`
	Status            SiteStatus `json:"status,omitzero"`
}

type SiteSpec struct {
	Text     string `json:"text"`
	Replicas int32  `json:"replicas"`
	Language string `json:"language,omitempty"`
}

type SiteStatus struct {
	ObservedGeneration int64 `json:"observedGeneration"`
	ReadyReplicas      int32 `json:"readyReplicas"`
}

type SiteList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata"`
	Items           []Site `json:"items"`
}

func (site *Site) DeepCopyObject() runtime.Object {
	copied := *site
	site.ObjectMeta.DeepCopyInto(&copied.ObjectMeta)
	return &copied
}

func (list *SiteList) DeepCopyObject() runtime.Object {
	copied := *list
	list.ListMeta.DeepCopyInto(&copied.ListMeta)
	copied.Items = slices.Clone(list.Items)
	for i := range list.Items {
		list.Items[i].ObjectMeta.DeepCopyInto(&copied.Items[i].ObjectMeta)
	}
	return &copied
}

// siteWebhook sets the default language and refuses an empty text.
type siteWebhook struct{}

func (siteWebhook) Default(_ context.Context, site *Site) error {
	if site.Spec.Language == "" {
		site.Spec.Language = "en"
	}
	return nil
}

func (siteWebhook) ValidateCreate(_ context.Context, site *Site) (admission.Warnings, error) {
	if site.Spec.Text == "" {
		return nil, errors.New("a site needs a text")
	}
	return nil, nil
}

func (hook siteWebhook) ValidateUpdate(ctx context.Context, _, site *Site) (admission.Warnings, error) {
	return hook.ValidateCreate(ctx, site)
}

func (siteWebhook) ValidateDelete(context.Context, *Site) (admission.Warnings, error) {
	return nil, nil
}
