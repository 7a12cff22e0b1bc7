using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Configuration;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Host.Startup;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Tests.Alerting.Notifications;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterMonitor.Seed.Tests.Configuration;

/// <summary>Provides the configuration service with the seed's own registrations, on a temporary SQLite database.</summary>
public abstract class ConfigTestBase : DataFolderTestBase
{
    private protected static readonly Caller Admin = new("ann", Role.Admin, "token");
    private protected static readonly Caller Operator = new("otto", Role.Operator, "token");

    private readonly Lazy<ServiceProvider> _provider;

    protected ConfigTestBase()
    {
        Store = new ConfigStore(ControlDatabase.CreateSqlite(DatabaseFile), new ClockMonitor(TimeProvider.System));
        _provider = new(() => new ServiceCollection()
            .AddSingleton<IConfigSource>(Store)
            .AddSingleton(new SharedSettingsSource(LocalSettings.Load(LoadSettings(), Folder, "a", TimeProvider.System), Store))
            .AddSingleton(provider => new ConfigService(
                [.. provider.GetServices<IConfigKind>(), .. OtherKinds], Store, TimeProvider.System))
            .AddConfigRequests(TestSeed.CreateOptions(LoadSettings(), Folder, "a", SeedTime, new Random(1)))
            .BuildServiceProvider());

        MonitorSettings LoadSettings() =>
            SettingsLoader.Load(new Dictionary<string, string>(), HoconReader.Read(SettingsText, "seed.conf"));
    }

    /// <summary>Gets or sets the seed's settings. Must be set before the service is first used.</summary>
    private protected string SettingsText { get; set; } = "";

    /// <summary>Gets the kinds that the seed registers with another feature.</summary>
    private protected virtual IEnumerable<IConfigKind> OtherKinds => [];

    private protected virtual TimeProvider SeedTime => TimeProvider.System;

    private protected string DatabaseFile => Path.Combine(Folder.Path, "config.db");

    private protected ConfigStore Store { get; }

    private protected ConfigService Service => _provider.Value.GetRequiredService<ConfigService>();

    private protected ConfigCommandHandler Handler => _provider.Value.GetRequiredService<ConfigCommandHandler>();

    private protected ReceiverRequestHandler Receivers => _provider.Value.GetRequiredService<ReceiverRequestHandler>();

    private protected AlertingConfigService Files => _provider.Value.GetRequiredService<AlertingConfigService>();

    private protected RulesFile CreateRulesFile() => new(Folder.RulesFile, _ => null, NotificationTestData.CreateDependencies(), Store);

    private protected ChecksFile CreateChecksFile() => new(Folder.ChecksFile, _ => null, Store);

    private protected ConfigResult Put(string kind, string name, string body, Caller? caller = null) =>
        Service.Put(new PutConfig { Kind = kind, Name = name, Body = body }, caller ?? Admin);

    private protected ConfigResult Delete(string kind, string name) => Service.Delete(new DeleteConfig { Kind = kind, Name = name }, Admin);

    private protected ConfigError PutInvalid(string kind, string name, string body, Caller? caller = null) =>
        Assert.Throws<ConfigError>(() => Put(kind, name, body, caller));
}
