using ClusterMonitor.NodeAgent.Collectors.Applications;
using ClusterMonitor.NodeAgent.Collectors.Applications.Discovery;

namespace ClusterMonitor.NodeAgent.Tests.Collectors.Applications.Kubernetes;

/// <summary>Runs kube-apiserver and etcd without controllers, so the test writes the status of each object.</summary>
public sealed class KubernetesApiServerTests : IDisposable
{
    private const string ProgramsVariable = "MONITOR_TEST_KUBERNETES";
    private const int NodeCount = 501;
    private const string Workloads = """
        apiVersion: v1
        kind: List
        items:
          - {apiVersion: v1, kind: Namespace, metadata: {name: shop}}
          - apiVersion: apps/v1
            kind: Deployment
            metadata: {name: web, namespace: shop}
            spec:
              selector: {matchLabels: {app: web}}
              template: {metadata: {labels: {app: web}}, spec: {containers: [{name: app, image: web}]}}
          - apiVersion: v1
            kind: Pod
            metadata:
              name: web-5d-x
              namespace: shop
              labels: {app: web, pod-template-hash: 5d}
              ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-5d, uid: a, controller: true}]
            spec: {containers: [{name: app, image: web}]}
          - {apiVersion: v1, kind: Pod, metadata: {name: debug, namespace: shop}, spec: {containers: [{name: app, image: web}]}}
          - apiVersion: v1
            kind: Pod
            metadata: {name: cache, namespace: shop, annotations: {prometheus.io/scrape: "true"}}
            spec:
              nodeName: node-1
              containers:
                - {name: app, image: cache, ports: [{name: metrics, containerPort: 9121}, {containerPort: 6379}]}
                - {name: proxy, image: proxy, ports: [{name: proxy-metrics, containerPort: 9102}]}
          - apiVersion: batch/v1
            kind: Job
            metadata: {name: backup, namespace: shop}
            spec: {template: {spec: {restartPolicy: Never, containers: [{name: app, image: backup}]}}}

        """;

    private readonly TemporaryFolder _folder = new();
    private readonly string _adminToken = Guid.NewGuid().ToString();
    private int _port;

    [FactRequires(ProgramsVariable)]
    public async Task A_pod_with_the_shipped_role_reads_a_real_API_server()
    {
        var etcdPort = ServerProcess.GetFreePort();
        var etcdUrl = $"http://127.0.0.1:{etcdPort}";
        using var etcd = new ServerProcess(
            etcdPort, GetProgram("etcd"), $"--data-dir={_folder.File("etcd")}", "--unsafe-no-fsync", $"--listen-client-urls={etcdUrl}",
            $"--advertise-client-urls={etcdUrl}", "--listen-peer-urls=http://127.0.0.1:0");
        using var server = StartApiServer(etcdUrl);
        await WaitUntilReadyAsync();
        ApplyRbac();
        CreateObjects();
        PatchStatus("pod/cache", "phase: Running, podIP: 127.0.0.1");

        using var agent = CreateAgent("kubernetes = \"https://kubernetes.default.svc\"", _port);
        await VerifyRotationAsync(agent);
        Assert.Equal(NodeCount, agent.GetKubernetesLines().Count(line => line.Kubernetes.Kind == "Node"));
        Assert.Equal(
            [
                "node-0 not ready: NodeStatusUnknown",
                "(standalone) pods pending: ImagePullBackOff: cannot pull web (pod debug)",
                "backup failed: BackoffLimitExceeded",
                "web unavailable: RunContainerError",
            ],
            agent.GetKubernetesLines().Where(line => line.HasProblem).Select(line => $"{line.Name} {line.State}: {line.Output}"));
        await VerifyCredentialScopeAsync();

        Kubectl("patch", "clusterrole/clustermonitor-reader", "--type=json", """--patch=[{"op":"remove","path":"/rules/2"}]""");
        await PollUntilAsync(agent, "no permission to list cronjobs");
        Assert.Equal(double.NaN, agent.GetValue("kubernetes.job.failed"));

        PatchStatus("deployment/web", "observedGeneration: 1, replicas: 1, readyReplicas: 1, availableReplicas: 1, updatedReplicas: 1");
        Kubectl("delete", "--namespace=shop", "job/backup", "pod/debug", "node/node-0");
        ApplyRbac();
        await PollUntilAsync(agent, error: null);
        Assert.DoesNotContain(agent.GetKubernetesLines(), line => line.HasProblem);
        Assert.Equal(0, agent.GetValue("kubernetes.job.failed"));

        await VerifyPodDiscoveryAsync();

        server.Kill();
        await PollUntilAsync(agent, "connection refused");
        Assert.Equal(0, agent.GetValue("application.up"));
    }

    public void Dispose() => _folder.Dispose();

    private static string GetProgram(string name) => Path.Combine(Environment.GetEnvironmentVariable(ProgramsVariable)!, name);

    // The API server applies RBAC changes asynchronously.
    private static async Task PollUntilAsync(ApplicationHarness agent, string? error)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        await agent.PollKubernetesAsync();
        while (error is null ? agent.Info.Message.Length > 0 : !agent.Info.Message.Contains(error, StringComparison.Ordinal))
        {
            Assert.False(timeout.IsCancellationRequested, $"Expected '{error}', but the status is {agent.Info}");
            await agent.PollKubernetesAsync();
        }
    }

    private ServerProcess StartApiServer(string etcdUrl)
    {
        var certificate = _folder.File("server.crt");
        var key = _folder.File("server.key");
        ServerProcess.WriteCertificate(certificate, key);
        File.WriteAllText(_folder.File("users.csv"), $"{_adminToken},admin,admin,system:masters");
        _port = ServerProcess.GetFreePort();
        return new ServerProcess(
            _port, GetProgram("kube-apiserver"), $"--etcd-servers={etcdUrl}", "--bind-address=127.0.0.1", $"--secure-port={_port}",
            "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/24",
            $"--tls-cert-file={certificate}", $"--tls-private-key-file={key}", $"--token-auth-file={_folder.File("users.csv")}",
            "--authorization-mode=RBAC", "--service-account-issuer=https://127.0.0.1", $"--service-account-key-file={certificate}",
            $"--service-account-signing-key-file={key}", "--disable-admission-plugins=ServiceAccount", "--watch-cache=false");
    }

    private async Task WaitUntilReadyAsync()
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(3));
        while (await GetStatusAsync("readyz", _adminToken) != 200)
        {
            Assert.False(timeout.IsCancellationRequested, "The API server did not become ready");
        }
    }

    private async Task<int> GetStatusAsync(string path, string token)
    {
        var target = ApplicationHarness.LoadSettings($"{{ cluster {{ {FormatAddress()}, token = \"{token}\" }} }}").Targets[0];
        using var client = new ApplicationHttpClient(target, new("/nonexistent", TimeProvider.System, new TrustedRootStore(), _ => null));
        using var response = await client.SendAsync(
            new Uri(target.Addresses[0].Url!, path), HttpCompletionOption.ResponseContentRead, CancellationToken.None);
        return (int)response.StatusCode;
    }

    private string FormatAddress() => $"kubernetes = \"https://127.0.0.1:{_port}\", tls-ca = \"{_folder.File("server.crt")}\"";

    private async Task VerifyRotationAsync(ApplicationHarness agent)
    {
        ServerProcess.WriteCertificate(_folder.File("ca.crt"), _folder.File("ca.key"));
        await File.WriteAllTextAsync(_folder.File("token"), "invalid");
        await PollUntilAsync(agent, "TLS handshake failed");

        File.Copy(_folder.File("server.crt"), _folder.File("ca.crt"), overwrite: true);
        await PollUntilAsync(agent, "HTTP 401");

        var token = Kubectl("create", "token", "--namespace=clustermonitor", "clustermonitor-reader");
        await File.WriteAllTextAsync(_folder.File("token"), token);
        await PollUntilAsync(agent, error: null);
        Assert.Equal(200, await GetStatusAsync("api/v1/events?fieldSelector=reason%3DFailedCreate", token.Trim()));
        Assert.Equal(403, await GetStatusAsync("api/v1/secrets", token.Trim()));
    }

    private async Task VerifyCredentialScopeAsync()
    {
        // For a pod of another cluster, this server is foreign, so the requests must be anonymous.
        await using var otherCluster = FakeHttpServer.WithResponse("200 OK");
        using var foreign = CreateAgent(FormatAddress(), new Uri(otherCluster.Url).Port);
        await PollUntilAsync(foreign, "no permission to list nodes");

        using var own = CreateAgent(FormatAddress(), _port);
        await PollUntilAsync(own, error: null);
    }

    private async Task VerifyPodDiscoveryAsync()
    {
        await File.WriteAllTextAsync(_folder.File("token"), Kubectl("create", "token", "-n", "clustermonitor", "clustermonitor-agent"));
        var context = new ApplicationContext("/nonexistent", TimeProvider.System, new TrustedRootStore(), _ => null);
        var discovery = PodDiscovery.Create("node-1", WithPodEnvironment(context, _port));

        await discovery.ScanAsync([], new HashSet<string>());

        Assert.Equal(["shop/cache:9102", "shop/cache:9121"], discovery.Targets.Select(target => target.Name));
    }

    private ApplicationHarness CreateAgent(string settings, int podServerPort) =>
        new($"cluster {{ {settings}, interval = 2s }}", configure: context => WithPodEnvironment(context, podServerPort));

    private ApplicationContext WithPodEnvironment(ApplicationContext context, int podServerPort)
    {
        var environment = new Dictionary<string, string>
        {
            ["KUBERNETES_SERVICE_HOST"] = "127.0.0.1",
            ["KUBERNETES_SERVICE_PORT"] = $"{podServerPort}",
        };
        return context with
        {
            GetEnvironmentVariable = name => environment.GetValueOrDefault(name),
            ServiceAccountDirectory = _folder.File("."),
        };
    }

    private void ApplyRbac()
    {
        var manifests = Path.Combine(RepositoryPaths.Root, "packaging", "kubernetes");
        Kubectl("apply", "--server-side", "--force-conflicts", "--validate=false", $"-f={manifests}/namespace.yaml,{manifests}/rbac.yaml");
    }

    private void CreateObjects()
    {
        var nodes = Enumerable.Range(0, NodeCount).Select(i => $"  - {{apiVersion: v1, kind: Node, metadata: {{name: node-{i}}}, "
            + "status: {conditions: [{type: Ready, status: 'True'}]}}\n");
        File.WriteAllText(_folder.File("objects.yaml"), Workloads + string.Concat(nodes));
        Kubectl("create", "--validate=false", "-f", _folder.File("objects.yaml"));
        PatchStatus("node/node-0", "conditions: [{type: Ready, status: Unknown, reason: NodeStatusUnknown}]");

        // Creation timestamps cannot be set, so the pods have errors, which are reported without waiting for the startup time.
        PatchStatus("pod/web-5d-x", "phase: Running, containerStatuses: [{name: app, state: {waiting: {reason: RunContainerError}}}]");
        PatchStatus("pod/debug", "containerStatuses: [{name: app, image: web, state: {waiting: {reason: ErrImagePull}}}]");
        PatchStatus("job/backup", "startTime: '2025-01-01T00:00:00Z', "
            + "conditions: [{type: FailureTarget, status: 'True'}, {type: Failed, status: 'True', reason: BackoffLimitExceeded}]");
    }

    private void PatchStatus(string name, string status) =>
        Kubectl("patch", "--namespace=shop", name, "--subresource=status", "--type=merge", $"--patch=status: {{{status}}}");

    private string Kubectl(params string[] arguments) => ServerProcess.Run(GetProgram("kubectl"),
    [
        "--kubeconfig=/dev/null", $"--server=https://127.0.0.1:{_port}", $"--certificate-authority={_folder.File("server.crt")}",
        $"--token={_adminToken}", $"--cache-dir={_folder.File("cache")}", .. arguments,
    ]);
}
