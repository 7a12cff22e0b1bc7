using ClusterMonitor.Client.Configuration;
using ClusterMonitor.Seed.Configuration.Import;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Web.StatusPage;

namespace ClusterMonitor.Seed.Tests.Configuration;

public abstract class CheckImportTestBase : ConfigTestBase
{
    private protected override IEnumerable<IConfigKind> OtherKinds =>
    [
        new StatusPagesKind(new SharedSettingsSource(
            LocalSettings.Load(SettingsLoader.Load(new Dictionary<string, string>(), HoconObject.Empty), Folder, "a", TimeProvider.System),
            Store)),
    ];

    private protected bool Replaces { get; set; }

    private protected ImportReport Import(string format, ImportFile file, bool isDryRun = false, Caller? caller = null)
    {
        var request = new ImportConfig { Format = format, Files = { file }, DryRun = isDryRun, AppriseUrl = "http://apprise.example" };
        request.Replace = Replaces;
        var plan = format == "gatus"
            ? GatusConverter.Convert(request, Service)
            : KumaConverter.Convert(request, Service, TimeProvider.System.GetUtcNow());
        var report = plan.Apply(caller ?? Admin);

        // Every note has the form "difference; what to do".
        Assert.All(report.Entries.SelectMany(entry => entry.Notes), note => Assert.Contains("; ", note, StringComparison.Ordinal));
        return report;
    }

    /// <summary>Asserts that the stored entry has the given values. It can have other keys too.</summary>
    private protected void AssertStored(string kind, string name, string expected)
    {
        var stored = Assert.IsType<ConfigEntry>(Store.Current.Find(kind, name)).ParseBody();
        foreach (var (path, value) in HoconReader.Read(expected, "expected").GetDescendants())
        {
            Assert.Equal((string.Join('.', path), Describe(value)), (string.Join('.', path), Describe(stored.FindAt(path))));
        }

        static string? Describe(HoconValue? node) => node is HoconArray list ? $"{list.Items.Count()} items" : (node as HoconScalar)?.Text;
    }
}
