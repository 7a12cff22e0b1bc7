using ClusterMonitor.Client.Configuration;
using ClusterMonitor.Seed.Configuration;
using ClusterMonitor.Seed.Configuration.Applying;

namespace ClusterMonitor.Seed.Tests.Configuration.Applying;

public sealed class ConfigRoundTripTests
{
    public static TheoryData<int> RandomSeeds => [.. Enumerable.Range(1, 8)];

    [Fact]
    public void Every_kind_is_writable_or_generated() =>
        Assert.Equal(["second-factors", "seed-settings"], ConfigKindCatalog.Names.Except(ConfigKindCatalog.Writable).Order());

    [Theory]
    [MemberData(nameof(RandomSeeds))]
    public void Export_is_the_same_after_it_is_applied_to_an_empty_seed_and_applying_it_again_changes_nothing(int randomSeed)
    {
        using var source = new TestConfigStore();
        using var target = new TestConfigStore();
        var generator = new EntryGenerator(new Random(randomSeed));
        foreach (var kind in ConfigKindCatalog.Writable)
        {
            Assert.All(generator.Generate(kind).ToList(), entry => source.Put(kind, entry.Name, entry.Body));
            Assert.NotEmpty(source.Service.Export(kind).Text);
        }

        var export = source.Export();
        var request = TestConfigStore.Parse(export, prune: true);
        Assert.DoesNotContain("s3cr3t", export, StringComparison.Ordinal);
        Assert.Empty(PlaceholderSamples.Validate(target.Service, request, target.Store.Current).Errors);
        var withSecrets = AddSecrets(request, source);

        var first = target.Service.ApplyAll(withSecrets, TestConfigStore.Admin);

        Assert.Empty(first.Errors);
        Assert.Equal(request.Entries.Count, first.Changes.Count(change => change.Type == AppliedChangeType.Created));
        Assert.Equal(export, target.Export());
        Assert.All(new[] { source, target }, seed =>
        {
            var digest = seed.Store.Current.Digest;
            var unchanged = new ConfigApplyResult { UnchangedCount = request.Entries.Count };
            Assert.Equal(unchanged, seed.Service.ApplyAll(request, TestConfigStore.Admin));
            Assert.Equal(unchanged, seed.Service.ApplyAll(withSecrets, TestConfigStore.Admin));
            Assert.All(request.Entries, entry =>
                Assert.True(seed.Put(entry.Kind, entry.Name, seed.Service.Get(entry.Kind, entry.Name).Body).IsUnchanged));
            Assert.Equal(digest, seed.Store.Refresh().Digest);
        });
    }

    /// <summary>Supplies the secrets, as the environment of the command would.</summary>
    private static ApplyConfig AddSecrets(ApplyConfig request, TestConfigStore source)
    {
        var complete = request.Clone();
        foreach (var entry in complete.Entries)
        {
            var stored = source.Store.Current.Find(entry.Kind, entry.Name)!.ParseBody();
            entry.Body = ConfigJson.Serialize(HoconReader.Read(entry.Body, entry.Name)
                .ReplaceScalars((path, value) => value.Text == ConfigSecrets.Placeholder ? stored.FindAt(path)! : value));
        }

        return complete;
    }
}
