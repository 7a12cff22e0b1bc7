using ClusterMonitor.Seed.Alerting.Alerts.Rules;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class RuleProgramsTests
{
    [Theory]
    [InlineData("metric = program.memory.usage, above = 1GiB, attributes.program = \"python3 a.py\"", "python3 a.py")]
    [InlineData("metric = program.cpu.usage, above = 90%, attributes.program = [\"php*\", \"!php-cgi\"]", "php*")]
    [InlineData("metric = program.cpu.usage, above = 90%, attributes.program = cron, nodes = db-1", "")]
    [InlineData("metric = program.cpu.usage, above = 90%, attributes.program = \"*\"", "")]
    [InlineData("metric = program.cpu.usage, above = 90%", "")]
    [InlineData("metric = queue, above = 1, attributes.program = cron", "")]
    public void Agents_follow_the_programs_of_a_threshold_rule(string rule, string programs) => Assert.Equal(programs, GetPrograms(rule));

    [Theory]
    [InlineData("""avg_over_time(program_memory_usage{node="web-1", program="python3 a.py"}[5m])""", "python3 a.py")]
    [InlineData("""program_cpu_usage{program=~"php.*|a\\.py"}""", "a.py,php*")]
    [InlineData("""program_cpu_usage{program=~"(cron|atd)"}""", "atd,cron")]
    [InlineData("""program_cpu_usage{program=~".+"}""", "")]
    [InlineData("""program_cpu_usage{program=~"php[0-9]"}""", "")]
    [InlineData("""program_cpu_usage{program!="cron"}""", "")]
    [InlineData("""queue{program="cron"}""", "")]
    public void Agents_follow_the_programs_of_a_query_rule(string query, string programs) =>
        Assert.Equal(programs, GetPrograms($"query = \"\"\"{query}\"\"\", above = 1"));

    private static string GetPrograms(string rule)
    {
        var rules = RuleSetReader.Read(HoconReader.Read($"rules.x {{ {rule} }}", "test"));
        return string.Join(',', rules.WithOnlyWatchingRules().GetWatchList("web-1", new Dictionary<string, string>()).Programs);
    }
}
