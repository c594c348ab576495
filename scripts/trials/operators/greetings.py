"""An operator with both kinds of webhooks. Each Greeting gets a ConfigMap, and a finalizer notes its deletion."""
import kopf
import kr8s.asyncio.objects as objects


@kopf.on.startup()
def configure(settings, **_):
    settings.admission.managed = "greetings.example.com"
    settings.admission.server = kopf.WebhookServer(
        host="greetings.default.svc", port=9443, certfile="/tls/tls.crt", pkeyfile="/tls/tls.key", cafile="/tls/tls.crt"
    )


@kopf.on.mutate("greetings", operations=["CREATE"])
def sign(patch, userinfo, **_):
    patch.spec["author"] = userinfo["username"]


@kopf.on.validate("greetings", operations=["CREATE", "UPDATE"])
def be_polite(spec, warnings, **_):
    if "go away" in spec["text"]:
        raise kopf.AdmissionError("that is not polite", code=403)
    if spec["text"].isupper():
        warnings.append("there is no need to shout")


@kopf.on.create("greetings")
@kopf.on.update("greetings", field="spec")
async def write(name, spec, patch, **_):
    manifest = {"metadata": {"name": name}, "data": {"text": spec["text"] * spec["times"]}}
    kopf.adopt(manifest)
    config_map = await objects.ConfigMap(manifest)
    await (config_map.patch(manifest) if await config_map.exists() else config_map.create())
    patch.status["written"] = spec["text"]


@kopf.on.delete("greetings")
async def note(name, namespace, **_):
    config_map = await objects.ConfigMap({"metadata": {"name": f"{name}-was-here", "namespace": namespace}})
    if not await config_map.exists():
        await config_map.create()
