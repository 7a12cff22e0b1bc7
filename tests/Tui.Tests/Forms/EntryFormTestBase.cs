using ClusterMonitor.Client.Configuration;
using ClusterMonitor.Tui.Forms.Config;
using ClusterMonitor.Tui.Tests.Views;
using Hocon;

namespace ClusterMonitor.Tui.Tests.Forms;

public abstract class EntryFormTestBase : ViewTestBase
{
    private protected IEnumerable<string> VisibleLabels => _state.Form!.Fields.Where(f => f.IsVisible).Select(f => f.Label);

    private protected static void AssertBody(string expected, PutConfig put) =>
        Assert.Equal(Flatten(HoconReader.Read(expected, "expected")), Flatten(HoconReader.Read(put.Body, "actual")));

    private protected void Edit(ConfigKind kind, string body, string builtIn = "")
    {
        ConfigEditor.Edit(_state, kind, "test");
        Respond<GetConfig>(new ConfigItem { Name = "test", Source = ConfigItemSource.Store, Body = body, DefaultBody = builtIn });
    }

    private protected FormField GetField(string label, int index = 0) =>
        _state.Form!.Fields.Where(f => f.Label == label && f.IsApplicable()).ElementAt(index);

    private protected void Set(string label, string text, int index = 0) => GetField(label, index).Edit(text);

    /// <summary>Also answers the dry run with which the rule form looks for warnings.</summary>
    private protected PutConfig Save() =>
        Run<PutConfig>("Save", new ConfigResult()) is { DryRun: false } put ? put : Respond<PutConfig>(new ConfigResult());

    private protected T Run<T>(string action, object response)
    {
        _state.Form!.Actions.Single(a => a.Name == action).Run(_state);
        Assert.True(_state.PendingCommands.Count > 0, string.Join("; ", _state.Form?.Fields.Select(f => f.Error) ?? ["closed"]));
        return Respond<T>(response);
    }

    private protected T Respond<T>(object response)
    {
        var request = _state.PendingCommands.Dequeue();
        _state.Apply(request, response);
        return Assert.IsType<T>(request.Request);
    }

    private static IEnumerable<string> Flatten(HoconObject body) =>
        body.GetDescendants().Select(f => $"{string.Join('/', f.Path)}={(f.Value as HoconScalar)?.Text}").Order(StringComparer.Ordinal);
}
