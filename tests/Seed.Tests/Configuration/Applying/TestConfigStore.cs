using ClusterMonitor.Client.Configuration;
using ClusterMonitor.Seed.Configuration;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Host.Startup;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterMonitor.Seed.Tests.Configuration.Applying;

/// <summary>The configuration service of an empty seed with all kinds, without the actors.</summary>
internal sealed class TestConfigStore : IDisposable
{
    public static readonly Caller Admin = new("ann", Role.Admin, "local");

    private readonly string _path = Directory.CreateTempSubdirectory("seed-test-").FullName;
    private readonly ServiceProvider _provider;

    public TestConfigStore()
    {
        var folder = new DataFolder(_path);
        folder.CreateSubdirectory(folder.SeedDirectory);
        var environment = new Dictionary<string, string> { ["MONITOR_DATA"] = _path };
        var settings = SettingsLoader.Load(environment, HoconObject.Empty);
        var options = SeedOptions.Load(TestCli.CreateContext(), settings, folder);
        _provider = new ServiceCollection()
            .AddProgramLog(ProgramLog.CreateForStandardError(TestCli.CreateContext(), settings))
            .AddConfigStore(options)
            .AddConfigKinds(options)
            .BuildServiceProvider();
    }

    public ConfigService Service => _provider.GetRequiredService<ConfigService>();

    public ConfigStore Store => _provider.GetRequiredService<ConfigStore>();

    public static ApplyConfig Parse(string text, bool prune = false)
    {
        var document = new ConfigDocument();
        document.Add(HoconReader.Read(text, "test.conf"));
        return document.CreateRequest(prune, isDryRun: false);
    }

    public ConfigResult Put(string kind, string name, string body) =>
        Service.Put(new PutConfig { Kind = kind, Name = name, Body = body }, Admin);

    public ConfigApplyResult Apply(string text, bool prune = false, Caller? caller = null) =>
        Service.ApplyAll(Parse(text, prune), caller ?? Admin);

    public string Export() => string.Concat(ConfigKindCatalog.Writable.Select(kind => Service.Export(kind).Text));

    public void Dispose()
    {
        _provider.Dispose();
        TemporaryFolder.Delete(_path);
    }
}
