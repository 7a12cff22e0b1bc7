namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>Runs the logic of dialogs. The modules that draw them are replaced, and <c>fetch</c> answers for the seed.</summary>
public sealed class DialogScriptTests
{
    private const string BrowserStubs = """
        var window = globalThis;
        var stored = new Map();
        var sessionStorage = {
          getItem: key => stored.get(key) ?? null,
          setItem: (key, value) => stored.set(key, value),
          removeItem: key => stored.delete(key),
        };
        var AbortSignal = { timeout() {} };
        var setTimeout = () => {};
        class URLSearchParams { toString() { return ''; } }
        var location = { assign() {} };
        var toasts = [];
        var formValues = {};
        var board = { revision: 'r1', body: { requires: 'nginx_up', panels: [{ title: 'first' }] } };
        var fetch = async (url, { method, body, headers }) => {
          if (method === 'PUT' && headers['If-Match'] === `"${board.revision}"`) {
            board.body = JSON.parse(body);
          }
          const json = {
            'GET api/v1/boards': [{ name: 'mine', revision: board.revision }],
            'GET api/v1/config/boards/mine': board.body,
            'PUT api/v1/config/boards/mine': { warnings: [] },
            'GET api/v1/nodes/web-1': { state: 'down' },
            'DELETE api/v1/nodes/web-1': {},
          }[`${method} ${url}`];
          return { ok: true, status: 200, json: async () => json, headers: new Map([['ETag', board.revision]]) };
        };
        """;

    private static readonly Dictionary<string, string> ModuleStubs = new()
    {
        ["/js/lib/dom.js"] = """
            const getText = children => children.flat().map(child => child?.text ?? (child || '')).join('');
            export const h = (tag, attributes, ...children) => ({ text: getText(children), remove() {}, addEventListener() {} });
            export const find = () => ({ append: toast => toasts.push(toast.text), children: [], querySelectorAll: () => [] });
            export const findAll = () => [];
            export const renderMessage = text => text;
            """,
        ["/js/lib/form.js"] = "export const openDialog = async options => { globalThis.dialog = options; return false; };",
        ["/js/lib/editor.js"] = """
            export const openEditor = options => options;
            export const toEntryName = name => name;
            export const createSaver = () => {};
            """,
        ["/js/lib/fields.js"] = """
            export class FieldError extends Error {}
            export const readFields = () => formValues;
            export const renderField = () => ({ addEventListener() {}, querySelector() {} });
            """,
        ["/js/lib/rows.js"] = "export const createRows = () => ({ read: () => [] });",
        ["/js/lib/url.js"] = "export const getPageUrl = page => page;",
        ["/js/lib/states.js"] = "export const isReporting = state => state === 'up';",
        ["/js/boards/completion.js"] = "export const addCompletion = () => {};",
    };

    [Fact]
    public void A_panel_is_added_to_a_board_that_changed_while_the_dialog_was_open() => Assert.Equal("first,second,third", Run(
        "import { openAddToBoard } from './js/boards/editor.js';",
        """
        await openAddToBoard({ query: 'up' }, false);
        board = { revision: 'r2', body: { panels: [{ title: 'first' }, { title: 'second' }] } };
        formValues = { board: 'mine', title: 'third' };
        await dialog.submit();
        return board.body.panels.map(panel => panel.title).join();
        """));

    [Theory]
    [InlineData("false", "nginx_up")]
    [InlineData("true", "undefined")]
    public void The_settings_of_a_board_keep_its_requirement_and_a_copy_does_not(string isCopy, string expected) =>
        Assert.Equal(expected, Run(
            "import { openBoardEditor } from './js/boards/editor.js';",
            $$"""
            const editor = await openBoardEditor({ name: 'mine', revision: 'r1' }, { copy: {{isCopy}} });
            return String(editor.transform({ title: 'Mine' }).requires);
            """));

    [Fact]
    public void Removing_a_node_explains_that_its_labels_are_kept() => Assert.Contains(
        "Labels that were set on the seed are kept, and apply to a new node named web-1",
        Run(
            "import { openRemoveNodeDialog } from './js/nodes/manage.js';",
            "await openRemoveNodeDialog('web-1'); return dialog.content.map(element => element.text).join();"),
        StringComparison.Ordinal);

    [Fact]
    public void The_removal_of_a_node_is_confirmed_once_on_the_next_page() => Assert.Matches(@"^0 1 Removed web-1\.", Run(
        "import { openRemoveNodeDialog } from './js/nodes/manage.js'; import { showPendingToast } from './js/lib/notices.js';",
        """
        await openRemoveNodeDialog('web-1');
        formValues = { confirmation: 'web-1' };
        await dialog.submit();
        const countBefore = toasts.length;
        showPendingToast();
        showPendingToast();
        return `${countBefore} ${toasts.length} ${toasts}`;
        """));

    private static string Run(string imports, string body) =>
        EmbeddedModuleLoader.Evaluate($"{imports} export const result = (async () => {{ {body} }})();", BrowserStubs, ModuleStubs);
}
