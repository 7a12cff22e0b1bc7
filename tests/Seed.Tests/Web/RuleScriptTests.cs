using ClusterMonitor.Client.Configuration;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using Jint;

namespace ClusterMonitor.Seed.Tests.Web;

public sealed class RuleScriptTests : IDisposable
{
    private readonly Engine _engine = new(options => options.EnableModules(new EmbeddedModuleLoader()));

    public RuleScriptTests()
    {
        _engine.SetValue("model", _engine.Modules.Import("/js/rules/model.js"));
        _engine.SetValue("draft", _engine.Modules.Import("/js/rules/draft.js"));
    }

    public void Dispose() => _engine.Dispose();

    [Fact]
    public void An_unedited_default_rule_has_no_changes() =>
        Assert.All(DefaultRules.RuleSet.Rules, rule => Assert.Equal("{}", Edit(rule.Name, "{}", "")));

    [Theory]
    [InlineData("{}", "values.$threshold = '95'", """{"above":"95%"}""")]
    [InlineData("{}", "values.$threshold = '95'; values.clear = '87'", """{"above":"95%","clear":"87%"}""")]
    [InlineData("{}", "values.$comparison = 'below'", """{"above":null,"below":"90%"}""")]
    [InlineData("{}", "values.attributes = 'mountpoint = /srv*'", """{"attributes":{"type":null,"mountpoint":"/srv*"}}""")]
    [InlineData("{}", "values.$overrides[0] = { $target: 'a.b', $threshold: '95' }", """{"overrides":{"a.b":{"above":"95%"}}}""")]
    [InlineData("{}", "values.$overrides[0] = { $target: 'db-1' }", "{}")]
    [InlineData("""{"above":0.8,"clear":null}""", "", """{"above":0.8,"clear":null}""")]
    [InlineData("""{"above":"80%"}""", "values.$threshold = '90%'", "{}")]
    [InlineData(
        """{"nodes":{"group":"db"},"remediate-limit":2,"overrides":{"db-1":{"enabled":"off"}}}""",
        "values.for = '1m'",
        """{"for":"1m","remediate-limit":2,"nodes":{"group":"db"},"overrides":{"db-1":{"enabled":false}}}""")]
    public void Only_changes_to_a_default_rule_are_stored(string stored, string edit, string expected) =>
        Assert.Equal(expected, Edit("filesystem-nearly-full", stored, edit));

    [Theory]
    [InlineData("below", "$threshold")]
    [InlineData("attributes.mount", "attributes")]
    [InlineData("inhibits.0.rules", "$other")]
    [InlineData("overrides.\"a.b\".above", "$overrides.3.$threshold")]
    public void An_error_path_is_mapped_to_its_field(string path, string expected) =>
        Assert.Equal(
            expected, _engine.Evaluate($"draft.getFieldName('{path}', {{ $overrides: {{ 3: {{ $target: 'a.b' }} }} }})").AsString());

    private string Edit(string ruleName, string stored, string edit) => _engine.Evaluate($$"""
        (() => {
          const [builtIn, changes] = [{{ConfigJson.Serialize((HoconObject)DefaultRules.Document.Find(["rules", ruleName])!)}}, {{stored}}];
          const baseline = draft.getBaseline(builtIn, changes);
          const original = model.mergeRule(baseline, changes);
          const values = draft.toFormValues(original, true);
          {{edit}};
          return JSON.stringify(draft.toChanges(values, { baseline, original, wasRatio: true, isRatio: true }));
        })()
        """).AsString();
}
