using System.Diagnostics;
using ClusterMonitor.NodeAgent.Changes;

namespace ClusterMonitor.NodeAgent.Tests.Changes;

public sealed class DebianVersionTests
{
    [FactRequires("dpkg")]
    public async Task Sorts_random_versions_like_dpkg()
    {
        var random = new Random(1);
        var versions = Enumerable.Range(0, 300)
            .Select(_ => Pick("", "", "", "0:", "2:", "10:") + Pick("1", "01") + CreatePart() + Pick("", "-0", "-1-1", $"-1{CreatePart()}"))
            .Order(Comparer<string>.Create((a, b) => DebianVersion.IsOlder(a, b) ? -1 : DebianVersion.IsOlder(b, a) ? 1 : 0))
            .ToList();

        foreach (var (first, second) in versions.Zip(versions.Skip(1)))
        {
            var relation = DebianVersion.IsOlder(first, second) ? "lt" : "eq";
            using var dpkg = Process.Start("dpkg", ["--compare-versions", first, relation, second]);
            await dpkg.WaitForExitAsync();
            Assert.True(dpkg.ExitCode == 0, $"{first} {relation} {second}");
        }

        string Pick(params string[] values) => values[random.Next(values.Length)];

        string CreatePart() => random.GetString("019.+~aZ", random.Next(4));
    }
}
