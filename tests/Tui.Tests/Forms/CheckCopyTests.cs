using ClusterMonitor.Tui.Forms;
using ClusterMonitor.Tui.Forms.Config;

namespace ClusterMonitor.Tui.Tests.Forms;

public sealed class CheckCopyTests : EntryFormTestBase
{
    [Fact]
    public void A_copy_asks_for_the_secrets_and_omits_the_display_name()
    {
        const string Body = """{ "http": "https://shop.example/", "title": "Shop", "method": "POST", "body": "<secret>" }""";
        var original = new LoadedEntry(new ConfigItem { Name = "a", Source = ConfigItemSource.Store, Body = Body });
        _state.Form = new CheckForm(item: null, original: original);
        Assert.Equal("Secrets are not copied. Enter again: Request body", _state.Form.Message.Text);
        Assert.Equal("replace <secret> with the value", GetField("Request body").FindError());

        Set("Request body", "text");
        var put = Save();

        Assert.Equal("a-copy", put.Name);
        AssertBody("""{ "http": "https://shop.example/", "method": "POST", "body": "text" }""", put);
    }

    [Theory]
    [InlineData("http://localhost:4080/api/push/TOKEN", true)]
    [InlineData("https://monitor.example/api/push/TOKEN", false)]
    public void A_local_push_url_has_a_hint(string url, bool hasHint) => Assert.Equal(hasHint, PushUrlForm.GetHint(url) is not null);
}
