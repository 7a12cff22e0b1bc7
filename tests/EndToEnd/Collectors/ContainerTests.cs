using System.Text.Json;

namespace ClusterMonitor.EndToEnd.Collectors;

/// <summary>Tests container monitoring with a real container engine while containers are restarted and replaced.</summary>
public sealed class ContainerTests : WebUiTestBase
{
    private readonly string _folder = Directory.CreateTempSubdirectory("clustermonitor-engine-").FullName;
    private string[] _engineCommand = [];

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        if (_engineCommand.Length > 0)
        {
            await RunAsync(Path.Combine(RepositoryPaths.Root, ".ci/container-engine"), "stop", _folder);
        }

        Directory.Delete(_folder, recursive: true);
    }

    [FactRequires("root own-mounts podman runc busybox chromium")]
    public async Task Tracks_a_container_by_name_across_replacement_and_raises_one_alert_for_its_restarts()
    {
        _engineCommand = (await RunAsync(Path.Combine(RepositoryPaths.Root, ".ci/container-engine"), "start", _folder)).Trim().Split(' ');
        var name = $"busy-{Fleet.Port}";
        await StartContainerAsync(name);
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");

        var busy = await Wait.ForAsync(
            "the container reports CPU usage", () => FindContainerAsync(name), c => c?.GetProperty("cpu").GetDouble() > 0.1);
        Assert.Equal(("seed", "podman", "running"), (GetString(busy, "node"), GetString(busy, "engine"), GetString(busy, "state")));
        Assert.Equal(0, busy!.Value.GetProperty("rx_bytes_per_s").GetInt64());
        await Wait.ForAsync<double?>("the container is listed by top", () => GetMeanCpuAsync(name), meanCpu => meanCpu > 0.1);
        await VerifyBrowserRowAsync(name);

        await RunEngineAsync("restart", "--time", "0", name);
        await Wait.ForAsync(
            "the restart alert is firing", () => GetAlertRulesAsync(name), alerts => alerts is ["container-restarts"]);
        await WaitForEventAsync($"container {name} restarted");
        await RunEngineAsync("restart", "--time", "0", name);

        await RunEngineAsync("rm", "--force", "--time", "0", name);
        await Wait.ForAsync<double?>(
            "the container is no longer listed", () => GetMeanCpuAsync(name, since: "3s"), meanCpu => meanCpu is null);
        await StartContainerAsync(name);
        await Wait.ForAsync<double?>(
            "the container history resumes", () => GetMeanCpuAsync(name, since: "3s"), meanCpu => meanCpu > 0.1);
        Assert.Equal(["container-restarts"], await GetAlertRulesAsync(name));

        await RunEngineAsync("rm", "--force", "--time", "0", name);
        await WaitForEventAsync($"container {name} stopped");
    }

    private async Task VerifyBrowserRowAsync(string name)
    {
        await SignInAsync("operator");
        await Page.SetViewportAsync(new() { Width = 1280, Height = 800 });
        await NavigateAsync($"containers?filter={name}");
        await WaitForExpressionAsync(
            $@"/^{name}\s+seed\s+Running\s+[1-9][\d.]*%\s+[\d.]+ [KM]iB/.test(document.querySelector('tbody tr')?.innerText.trim())");
        await AssertAccessibleAsync();
        AssertNoBrowserErrors();

        // The page would otherwise keep polling the container engine.
        await Page.CloseAsync();
    }

    private Task WaitForEventAsync(string text) => Wait.ForAsync(
        $"the event \"{text}\" is stored",
        () => Wait.ForSuccessAsync(() => Fleet.QueryAsync("event", "list", "--node-events", "--json")),
        events => events.Contains(text, StringComparison.Ordinal));

    private static string GetString(JsonElement? element, string key) => element!.Value.GetProperty(key).GetString()!;

    private static async Task<string> RunAsync(string program, params string[] arguments) =>
        (await RunningProgram.RunAsync(program, Path.GetTempPath(), arguments)).GetOutputOrThrow();

    private async Task<JsonElement?> FindContainerAsync(string name)
    {
        var list = await Wait.ForSuccessAsync(() => Fleet.QueryAsync("container", "list", "--json"));
        return list.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonElement.Parse(line))
            .Where(c => GetString(c, "name") == name)
            .Select(c => (JsonElement?)c)
            .FirstOrDefault();
    }

    /// <summary>Returns the container's mean CPU usage from <c>metric top</c>, or null if the container is not listed.</summary>
    private async Task<double?> GetMeanCpuAsync(string name, string since = "1m")
    {
        var result = await Fleet.QueryAsync("metric", "top", "container.cpu.time", "--since", since, "--count", "1000", "--json");
        return result.ExitCode != 0
            ? null
            : JsonDocument.Parse(result.GetOutputOrThrow()).RootElement.GetProperty("entries").EnumerateArray()
                .Where(e => GetString(e.GetProperty("attributes"), "container") == name)
                .Select(e => (double?)e.GetProperty("mean").GetDouble())
                .FirstOrDefault();
    }

    private async Task<string[]> GetAlertRulesAsync(string name) =>
        [.. (await Wait.ForSuccessAsync(() => Fleet.QueryAsync("alert", "list", "--json")))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => JsonDocument.Parse(line).RootElement)
            .Where(a => a.GetProperty("attributes").TryGetProperty("container", out var container) && container.GetString() == name)
            .Select(a => GetString(a, "rule"))];

    private Task StartContainerAsync(string name) => RunEngineAsync(
        "run", "--detach", "--network", "none", "--ulimit", "nofile=1024:1024", "--ulimit", "nproc=1000:1000", "--name", name, "tiny:1",
        "/bin/sh", "-c", "while :; do :; done");

    private Task RunEngineAsync(params string[] arguments) => RunAsync(_engineCommand[0], [.. _engineCommand[1..], .. arguments]);
}
